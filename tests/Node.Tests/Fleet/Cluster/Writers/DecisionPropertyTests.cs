using CsCheck;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

/// <summary>Three writers are compared with a model in which no record ever expires.</summary>
public sealed class DecisionPropertyTests
{
    private const int WriterCount = 3;

    /// <summary>All in one group, so that the expiry of each concerns the others.</summary>
    private static readonly string[] Hosts =
        [.. Enumerable.Range(0, 1000).Select(i => $"h{i}").Where(id => HostExpiry.GetGroup(id) == 0).Take(4)];

    private static readonly Gen<Step[]> Steps = Gen.Select(
        Gen.Enum<Act>(), Gen.Int[0, WriterCount - 1], Gen.Int[0, Hosts.Length - 1],
        (act, writer, argument) => new Step(act, writer, argument)).Array[1, 80];

    private enum Act
    {
        Connect, Stop, StopWithBacklog, Crash, Forget, Revoke, Pause, Gossip, Fetch, GossipAll, Upkeep, Snapshot,
        Restart, Shutdown, Backup, Restore, PassDays, PassYear,
    }

    [Fact]
    public void Writers_converge_and_no_retired_host_comes_back_and_no_missing_permanent_host_is_dropped()
    {
        // CsCheck seeds only its first iteration, so the histories come from one seeded generator. The seed of a
        // history that fails is then passed to Sample, which shrinks it.
        var random = new PCG(1, 1);
        for (var round = 0; round < Fuzz.Seeds(400, 50_000); round++)
        {
            var seed = random.ToString();
            var steps = Steps.Generate(random, null, out _);
            if (Record.Exception(() => Play(steps)) is not { } failure) continue;

            Steps.Sample(Play, seed: seed, iter: 200_000, threads: 1, print: all => string.Join(", ", all));
            Assert.Fail($"seed {seed}: {failure}");
        }
    }

    private static void Play(Step[] steps)
    {
        var fleet = new Fleet();
        foreach (var step in steps)
        {
            fleet.Apply(step);
            fleet.AssertEachWriter();
        }

        fleet.Heal();
        fleet.AssertEachWriter();
        fleet.AssertConverged();
    }

    /// <param name="Argument">A host, or another writer.</param>
    private sealed record Step(Act Act, int Writer, int Argument)
    {
        public override string ToString() => $"{Act}({Writer}, {Argument})";
    }

    /// <summary>A writer over all its runs.</summary>
    private sealed class Machine(SimulatedWriter first)
    {
        public SimulatedWriter Run { get; set; } = first;

        public bool IsDown { get; set; }

        /// <summary>The model: the latest decision on each subject that has reached this writer.</summary>
        public Dictionary<string, ClusterDecision> Known { get; set; } = [];

        public (ClusterDecision[] Journal, Dictionary<string, ClusterDecision> Known) Backup { get; set; } = ([], []);

        public void Learn(ClusterDecision decision)
        {
            var subject = Decisions.SubjectOf(decision);
            if (Decisions.Wins(decision, Known.GetValueOrDefault(subject))) Known[subject] = decision;
        }
    }

    private sealed class Fleet
    {
        private readonly ManualTime _time = new();
        private readonly Machine[] _machines;

        public Fleet() =>
            _machines = [.. Enumerable.Range(0, WriterCount).Select(_ => new Machine(new SimulatedWriter(_time, [])))];

        public void Apply(Step step)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            var machine = _machines[step.Writer];
            var other = _machines[step.Argument % WriterCount];
            switch (step.Act)
            {
                case Act.PassDays: _time.Advance(TimeSpan.FromDays(40 * (step.Argument + 1))); break;
                case Act.PassYear: _time.Advance(TimeSpan.FromDays(400)); break;
                case Act.Shutdown: machine.IsDown = true; break;
                case Act.Restart: Start(machine, machine.Run.Journal); break;
                case Act.Backup: machine.Backup = ([.. machine.Run.Journal], new(machine.Known)); break;
                case Act.Restore:
                    machine.Known = new(machine.Backup.Known);
                    Start(machine, machine.Backup.Journal);
                    break;
                case Act.Gossip: Send(other, machine, machine.Run.HearGossip); break;
                case Act.Fetch: Send(other, machine, machine.Run.Fetch); break;
                case Act.GossipAll: GossipAll(); break;
                case var _ when machine.IsDown: break;
                case Act.Upkeep: machine.Run.RunUpkeep(); break;
                case Act.Snapshot: machine.Run.SaveSnapshot(); break;
                default: Decide(machine, step); break;
            }
        }

        public void Heal()
        {
            foreach (var machine in _machines) Start(machine, machine.Run.Journal);
            _time.Advance(TimeSpan.FromMinutes(1));
            foreach (var machine in _machines) machine.Run.RunUpkeep();
            for (var round = 0; round < WriterCount; round++) GossipAll();
        }

        public void AssertEachWriter()
        {
            foreach (var machine in _machines)
            {
                var listed = machine.Run.Inventory.Current.Select(host => host.Id).ToList();
                foreach (var (subject, known) in machine.Known)
                {
                    var stored = machine.Run.Decisions.Find(subject);
                    if (known.Enrolled is not { } host) Assert.Equal(known.WhatCase, stored?.WhatCase);
                    else if (host.Status == HostStatus.Retired) Assert.DoesNotContain(host.Id, listed);
                    else if (host.Lifetime == HostLifetime.Permanent) Assert.Contains(host.Id, listed);
                    if (known.Lane is not null) Assert.Equal(known, stored);
                }
            }
        }

        public void AssertConverged()
        {
            var first = _machines[0].Run;
            foreach (var run in _machines.Select(machine => machine.Run))
            {
                Assert.Equal(Sort(first.Decisions.All), Sort(run.Decisions.All));
                Assert.Equal(Sort(first.Decisions.All), Sort(run.Set.All));
                Assert.Equal(Sort(first.Decisions.All), Sort(new SimulatedWriter(_time, run.Journal).Decisions.All));
            }
        }

        private static List<ClusterDecision> Sort(IEnumerable<ClusterDecision> decisions) =>
            [.. decisions.OrderBy(Decisions.SubjectOf, StringComparer.Ordinal)];

        private static void Send(Machine from, Machine to, Action<SimulatedWriter> receive)
        {
            if (from.IsDown || to.IsDown || from == to) return;
            receive(from.Run);
            foreach (var decision in from.Known.Values) to.Learn(decision);
        }

        private void GossipAll()
        {
            foreach (var to in _machines)
                foreach (var from in _machines) Send(from, to, to.Run.HearGossip);
        }

        private void Start(Machine machine, IEnumerable<ClusterDecision> journal)
        {
            machine.Run = new SimulatedWriter(_time, journal);
            machine.IsDown = false;
        }

        private void Decide(Machine machine, Step step)
        {
            var run = machine.Run;
            var id = Hosts[step.Argument];
            var lifetime = step.Argument == 0 ? HostLifetime.Permanent
                : step.Argument == 1 ? HostLifetime.Unspecified : HostLifetime.Ephemeral;
            var isDeparture = step.Act is Act.Stop or Act.StopWithBacklog or Act.Crash;
            var isLive = run.Members.Find(id)?.IsLive == true;

            run.Decisions.Changed += machine.Learn;
            if (step.Act == Act.Connect || (isDeparture && !isLive)) run.Connect(id, lifetime);
            _time.Advance(TimeSpan.FromSeconds(1));
            switch (step.Act)
            {
                case Act.Stop: run.HearGoodbye(id, new Goodbye { BacklogBytes = 0 }); break;
                case Act.StopWithBacklog: run.HearGoodbye(id, new Goodbye { BacklogBytes = 9 }); break;
                case Act.Crash: run.Lose(id); break;
                case Act.Forget when !isLive: run.Inventory.Forget(id); break;
                case Act.Revoke when step.Writer == 0 && step.Argument % 3 == 0: run.Inventory.Revoke(id, id); break;
                case Act.Pause:
                    run.Decisions.Decide(new() { Lane = new() { Id = "lane", IsPaused = step.Argument % 2 == 0 } });
                    break;
            }

            run.Decisions.Changed -= machine.Learn;
        }
    }
}
