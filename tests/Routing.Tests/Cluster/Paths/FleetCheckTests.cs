using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Cluster.Offers;

namespace Weir.Routing.Tests.Cluster.Paths;

public sealed class FleetCheckTests
{
    private readonly OfferFleet _world = new(seed: 1, hosts: 0, writers: 0);

    /// <param name="hosts">Separated by commas. See <see cref="Parse"/>.</param>
    [Theory]
    [InlineData("a b", "b loki", "a loki", CheckVerdict.Survives, "")]
    [InlineData("a b", "!b loki", "!a loki", CheckVerdict.Survives, "")]
    [InlineData("a b,a !b", "b loki", "a loki", CheckVerdict.Fails, "a")]
    [InlineData("a,?", "b loki", "a loki", CheckVerdict.Fails, "a")]
    [InlineData("a b=a", "loki", "a loki", CheckVerdict.Fails, "a")]
    [InlineData("a b", "b !loki", "a loki", CheckVerdict.Fails, "b")]
    [InlineData("a b", "b loki loki2", "a loki", CheckVerdict.Fails, "a")]
    [InlineData("lb=a !a !b,lb=b !a !b", "b loki", "a loki", CheckVerdict.Survives, "")]
    [InlineData("lb=a !a !b", "b loki", "a loki", CheckVerdict.Unknown, "")]
    [InlineData("a b,?", "b loki", "a loki", CheckVerdict.Unknown, "")]
    [InlineData("a b", "b loki", "?", CheckVerdict.Unknown, "")]
    internal void The_verdict_follows_the_paths(string hosts, string a, string b, CheckVerdict verdict, string critical)
    {
        var report = Judge([Writer("a", a), Writer("b", b), .. hosts.Split(',').Select(Host)]);

        Assert.Equal(verdict, report.Verdict);
        Assert.Equal(critical, string.Concat(report.CriticalWriters));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_closed_actor_port_keeps_the_verdict_and_a_note_names_both_writers(bool isClosed)
    {
        List<TestedNode> nodes =
            [Writer("w1", "w2 loki"), Writer("w2", "w1 w3 loki"), Writer("w3", "w2 loki"), Host("w1 w2 w3", 0)];
        nodes[2].Writer!.ActorAddress = "10.0.0.3:12348";
        var actorPort = new PathResult
        {
            Kind = PathKind.Actor, Address = "10.0.0.3:12348", State = isClosed ? PathState.Failing : PathState.Working,
        };
        nodes[1] = nodes[1] with { Paths = [.. nodes[1].Paths!, actorPort] };

        var report = Judge(nodes);

        Assert.Equal(CheckVerdict.Survives, report.Verdict);
        Assert.Equal(isClosed, report.Notes.Any(note => note.Contains("w2") && note.Contains("w3")));
    }

    [Theory]
    [InlineData("b c !loki", "")]
    [InlineData("b !c !loki", "b")]
    public void A_writer_that_cannot_deliver_needs_a_path_to_a_survivor(string a, string critical)
    {
        var report = Judge([Writer("a", a), Writer("b", "a c loki"), Writer("c", "a b loki"), Host("a b c", 0)]);

        Assert.Equal(critical, string.Concat(report.CriticalWriters));
    }

    [Theory]
    [InlineData(422, 404, "logs", CheckVerdict.Survives)]
    [InlineData(404, 200, "none", CheckVerdict.Survives)]
    [InlineData(422, 404, "traces", CheckVerdict.Fails)]
    [InlineData(404, 404, "none", CheckVerdict.Fails)]
    [InlineData(422, 401, "logs", CheckVerdict.Fails)]
    internal void An_OTLP_endpoint_need_not_serve_unused_signals(int logs, int traces, string used, CheckVerdict wanted)
    {
        List<PathResult> paths = [Test("logs", logs), Test("traces", traces)];

        EndpointTest.MarkUnusedSignals(paths, endpoint => endpoint.Contains(used));

        var report = Judge([Writer("a", "b") with { Paths = paths }, Writer("b", "a") with { Paths = paths }]);
        Assert.Equal(wanted, report.Verdict);

        static PathResult Test(string signal, int status) =>
            new(EndpointTest.Judge(new PushAnswer(PushOutcome.Answered, status, default, "")))
            {
                Kind = PathKind.Endpoint, Endpoint = $"otelcol.exporter.otlphttp.a.{signal} @example.com",
            };
    }

    [Fact]
    public void The_verdict_counts_all_paths_that_would_stop()
    {
        var report = Judge([Writer("a", "b !loki !loki2 !loki3"), Writer("b", "a loki loki2 loki3")]);

        Assert.Matches(@"\bloki\b.* 2 ", Assert.Single(report.Summary));
    }

    [Fact]
    public void A_writer_that_is_down_is_no_spare() => Assert.Equal(
        ["a"], Judge([Writer("a", "!b loki"), Writer("b", "?") with { IsLinked = false }]).CriticalWriters);

    [Theory]
    [InlineData(212, 10, 60)]
    [InlineData(4990, 6, 250)]
    public void Five_thousand_hosts_are_checked_in_time_and_make_two_rows(int blocked, int timeout, int secondsMax) =>
        _world.Play(async () =>
        {
            var nodes = CreateFleet(5000, blocked);
            var runs = 0;
            var check = StartCheck(nodes, async node =>
            {
                runs++;
                if (node.Paths![1].State == PathState.Failing) await _world.WaitAsync(timeout);
                return [.. node.Paths];
            });

            var took = await _world.UntilAsync(() => !check.Report.IsRunning || !check.Start().IsRunning);

            Assert.InRange(took.TotalSeconds, 30, secondsMax);
            Assert.Equal(nodes.Count, runs);
            Assert.Equal([blocked, 5000 - blocked, 1, 1], check.Report.Groups.Select(group => group.Count));
            Assert.Equal(
                [$"If a fails, {blocked:N0} hosts stop: they cannot reach b (timeout)."], check.Report.Summary);
        });

    /// <summary>The second writer completes 50 handshakes a second, and a host waits for 3 s.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(212)]
    public void The_check_does_not_overload_a_slower_writer(int blocked) => _world.Play(async () =>
    {
        var queued = 0;
        var check = StartCheck(CreateFleet(1000, blocked), async node =>
        {
            var seconds = ++queued / 50.0;
            await _world.WaitAsync(seconds);
            queued--;
            return seconds > 3 ? Parse("a !b")! : [.. node.Paths!];
        });

        await _world.UntilAsync(() => !check.Report.IsRunning);

        Assert.Equal(blocked == 0 ? CheckVerdict.Survives : CheckVerdict.Fails, check.Report.Verdict);
        Assert.Equal(
            blocked == 0 ? [1000, 1, 1] : [blocked, 1000 - blocked, 1, 1],
            check.Report.Groups.Select(group => group.Count));
    });

    [Fact]
    public void Malformed_answers_count_as_untested_and_checks_keep_a_gap() => _world.Play(async () =>
    {
        var check = new FleetCheck(
            () => [Writer("a", "b"), Writer("b", "a")], (_, _, _) => new(new NodeAnswer("", new byte[] { 0xff })),
            _world.Time, new(1));
        _ = check.RunAsync(default);

        check.Start();
        await _world.UntilAsync(() => !check.Report.IsRunning, every: 0.01);
        check.Start();
        var took = await _world.UntilAsync(() => !check.Report.IsRunning);

        Assert.Equal(CheckVerdict.Unknown, check.Report.Verdict);
        Assert.True(took >= FleetCheck.GapMin);
    });

    [Theory]
    [InlineData("a !b", "link.single_writer")]
    [InlineData("a b", null)]
    [InlineData("a b !stopped", null)]
    [InlineData("lb=a !a !b", null)]
    [Provokes("link.single_writer")]
    public void A_host_notes_that_it_depends_on_one_writer_until_the_path_opens(string paths, string? code) =>
        _world.Play(async () =>
        {
            var results = Parse(paths)!.ToDictionary(path => path.Address);
            var spares = new SpareWriters(
                () => results.Keys, (address, _) => Task.FromResult(results[address]), _world.Time, new(1));
            _ = spares.RunAsync(default);

            spares.Follow(new FleetDirectory { Writers = { "a", "b" } });
            await _world.WaitAsync(5);
            Assert.Equal(code, spares.Note?.Code);

            results["b"].State = PathState.Working;
            await _world.WaitAsync(60);
            Assert.Null(spares.Note);
        });

    [Theory]
    [InlineData("a", 0.3)]
    [InlineData("d", 1.1)]
    public void Silent_addresses_do_not_delay_the_search_for_a_writer(string working, double seconds) =>
        _world.Play(async () =>
        {
            var addresses = new WriterAddresses(_world.Time, new Random(1));
            addresses.Replace(["a", "b", "c", "d"]);
            addresses.NoteWorking("a");
            _ = new WriterSearch(addresses, async (address, _) =>
            {
                if (address != working) await _world.WaitAsync(3);
                return new PathResult { State = address == working ? PathState.Working : PathState.Failing };
            }, _world.Time).RunAsync(default);

            addresses.NoteFailure("d");
            addresses.NoteFailure("a");
            await _world.WaitAsync(seconds);

            Assert.Equal(working, addresses.Choose());
        });

    private FleetCheck StartCheck(List<TestedNode> nodes, Func<TestedNode, Task<List<PathResult>>> test)
    {
        var tests = nodes.ToDictionary(node => node.Id, node => new PathTests(_ => test(node), _world.Time, default));
        var check = new FleetCheck(
            () => nodes, (node, request, cancel) => tests[node].AnswerAsync(request, cancel), _world.Time, new(1));
        _ = check.RunAsync(default);
        check.Start();
        return check;
    }

    /// <param name="blocked">How many of the hosts cannot reach the second writer.</param>
    private static List<TestedNode> CreateFleet(int hosts, int blocked) =>
    [
        Writer("a", "b loki"), Writer("b", "a loki"),
        .. Enumerable.Range(0, hosts).Select(number => Host(number < hosts - blocked ? "a b" : "a !b", number)),
    ];

    private static CheckReport Judge(List<TestedNode> nodes) => new FailureTolerance(nodes).CreateReport(null);

    private static TestedNode Writer(string name, string paths) =>
        new(name, name) { Writer = new KnownWriter { Address = name }, Paths = Parse(paths) };

    private static TestedNode Host(string paths, int number) =>
        new($"h{number}", $"h{number}") { Paths = Parse(paths) };

    /// <param name="paths">Addresses. <c>!a</c> fails, <c>lb=a</c> leads to a, and <c>?</c> is no report.</param>
    private static List<PathResult>? Parse(string paths) => paths == "?" ? null : [.. paths.Split(' ').Select(word =>
    {
        var names = word.TrimStart('!').Split('=');
        var isEndpoint = names[0].StartsWith("loki", StringComparison.Ordinal);
        return new PathResult
        {
            Kind = isEndpoint ? PathKind.Endpoint : PathKind.Writer, Address = names[0], Writer = names[^1],
            Endpoint = isEndpoint ? names[0] : "", IsReroutable = true,
            State = word[0] == '!' ? PathState.Failing : PathState.Working, Cause = word[0] == '!' ? "timeout" : "",
        };
    })];
}
