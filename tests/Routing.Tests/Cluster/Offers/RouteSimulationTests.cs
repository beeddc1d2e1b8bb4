using System.Collections.Concurrent;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.RabbitMq.Simulation;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>The faults of <see cref="OfferSimulation"/> in a fleet whose routes change. Hosts store lines before their
/// first contact, and some begin with endpoints whose routes they do not know.</summary>
[Trait("Kind", "Simulation")]
public sealed class RouteSimulationTests
{
    private static readonly int Seeds = Fuzz.Seeds(300, longRun: 10_000);
    private static readonly string[] Apps = ["audit", "web", "db"];
    private static readonly RouteRule Unmatched = new(null, IsUnmatched: true);

    // The endpoints of each app are written out, so that the expectation does not come from the code under test.
    private static readonly Plan[] Plans =
    [
        new(default, new("{app=\"audit\"}", false), ["ab", "a", "a"]),
        new(Unmatched, new("{app=~\"audit\"}", false), ["b", "a", "a"]),
        new(new("{app!=\"web\"}", false), Unmatched, ["a", "b", "a"]),
        new(Unmatched, new("{app=~\"audit|web\"}", false), ["b", "b", "a"]),
    ];

    [Fact]
    public void Each_line_reaches_exactly_the_endpoints_that_its_route_had_when_it_was_spooled()
    {
        var failures = new ConcurrentBag<string>();
        var divided = 0;

        Parallel.For(0, Seeds, seed =>
        {
            var life = new Life(seed);
            var fault = Record.Exception(life.Run);
            if (fault is not null) failures.Add($"seed {seed}: {fault.Message}\n{string.Join('\n', life.Story)}");
            Interlocked.Add(ref divided, life.LinesWithoutRoute);
        });

        Assert.True(failures.IsEmpty, $"{failures.Count} of {Seeds} seeds fail; {failures.FirstOrDefault()}");
        Assert.True(divided > Seeds, $"only {divided} lines were stored before their routes were known");
    }

    /// <param name="Endpoints">For each of <see cref="Apps"/>, the names of its endpoints.</param>
    private sealed record Plan(RouteRule A, RouteRule B, string[] Endpoints);

    private sealed class Life
    {
        private readonly OfferSimulation _simulation;
        private readonly OfferFleet _fleet;
        private readonly bool _hasStartedWithoutRoutes;
        private readonly List<Plan> _used = [];
        private readonly Dictionary<string, Plan?> _spooledUnder = []; // by line; null if the host knew no routes

        // An endpoint without a route accepts these lines unchecked. If it gets a route while their push is in doubt,
        // the host gives them to their new endpoints, and never learns that the first one has them too.
        private readonly HashSet<string> _storedUnchecked = [];

        public Life(int seed)
        {
            _simulation = new OfferSimulation(seed);
            _fleet = _simulation.Fleet;
            _fleet.HasPoison = false;
            _simulation.MoreFaults.AddRange([RoutesChangeAsync, RoutesChangeAsync, RoutesChangeAsync]);
            ChoosePlan();
            foreach (var host in _fleet.Hosts)
            {
                host.AppOf = line => Apps[line % Apps.Length];
                host.Spool.Committing = transaction => NoteSpooled(host, transaction);
            }

            _hasStartedWithoutRoutes = seed % 2 == 0;
            if (_hasStartedWithoutRoutes) _simulation.Starting = StartWithoutRoutes;
        }

        public List<string> Story => _simulation.Story;

        public int LinesWithoutRoute => _spooledUnder.Values.Count(plan => plan is null);

        public void Run()
        {
            _simulation.Run();

            foreach (var host in _fleet.Hosts)
            {
                var copies = Enumerable.Range(0, host.Lines).Sum(line => AssertRouted(host, line));
                var total = host.Ledger;
                Assert.Equal((host.Lines, 0, 0), (total.Read.Lines, total.Lost, total.Doubled));
                var unacknowledged = _storedUnchecked.Count(line => line.StartsWith(host.Id, StringComparison.Ordinal));
                Assert.InRange(total.Delivered.Lines, Math.Max(host.Lines, copies - unacknowledged), copies);
            }

            foreach (var endpoint in _simulation.Endpoints) AssertOnceAndInOrder(endpoint);
        }

        private static void AssertOnceAndInOrder(FleetEndpoint endpoint)
        {
            if (endpoint.CanRead) Assert.Distinct(endpoint.Arrivals.Select(arrival => arrival.Entry.Line));
            foreach (var stream in endpoint.Stored.GroupBy(entry => (entry.Tenant, entry.Stream)))
            {
                var lines = stream.Select(FleetSimulation.LineOf).Distinct().ToList();
                Assert.True(lines.Order().SequenceEqual(lines), $"{stream.Key} came as {string.Join(' ', lines)}");
            }
        }

        /// <returns>The number of endpoints that have the line.</returns>
        private int AssertRouted(SimulatedHost host, int number)
        {
            var line = $"{host.Id}:{number}";
            var reached = string.Concat(_simulation.Endpoints
                .Where(endpoint => endpoint.Stored.Exists(entry => entry.Line == line))
                .Select(endpoint => endpoint.Name));
            var plan = _spooledUnder[line];
            var allowed = string.Concat(_used.Select(used => used.Endpoints[number % Apps.Length]));
            var isRight = plan is null
                ? reached.Length > 0 && reached.All(allowed.Contains) : reached == plan.Endpoints[number % Apps.Length];
            Assert.True(isRight, $"{line} reached \"{reached}\" under {plan}");
            return reached.Length;
        }

        private void ChoosePlan()
        {
            var plan = Plans[_fleet.Random.Next(Plans.Length)];
            _used.Add(plan);
            _fleet.Routes = RouteSet.Create([("a", plan.A), ("b", plan.B)]);
        }

        /// <summary>The first host has the endpoints' names only, as before its upgrade.</summary>
        private void StartWithoutRoutes()
        {
            _fleet.Hosts[0].Learn([.. _fleet.Directory.Select(entry => new DirectoryEntry(entry) { Route = null })]);
            _fleet.Hosts[0].Write(5);
        }

        private async Task RoutesChangeAsync()
        {
            ChoosePlan();
            foreach (var writer in _fleet.Writers) writer.FollowRoutes();
            foreach (var host in _fleet.Hosts)
            {
                host.Write(3);
                await _fleet.WaitAsync(_fleet.Random.NextDouble() / 5);
                host.Learn(_fleet.Directory);
                host.Write(3);
            }
        }

        private ValueTask NoteSpooled(SimulatedHost host, SpoolTransaction transaction)
        {
            var routeOfB = host.Adopted is [_, { Route: { } route }] ? route.Match : null;
            var plan = Array.Find(Plans, candidate => host.IsChecked && (candidate.B.Match ?? "") == routeOfB);
            foreach (var fragment in transaction.Fragments)
            {
                foreach (var entry in ScriptedPushClient.Decode(fragment.Body.Span, ""))
                {
                    _spooledUnder[entry.Line] = fragment.Endpoints is [LaneKey.Writers] ? null : plan;
                    if (plan is null && _hasStartedWithoutRoutes && host == _fleet.Hosts[0])
                        _storedUnchecked.Add(entry.Line);
                }
            }

            return ValueTask.CompletedTask;
        }
    }
}
