using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.Collect.Docker;
using Weir.Node.Tests.Collect.Kubernetes;
using Weir.Support;
using static Weir.Node.Tests.Collect.Sources.ReloadedSources;

namespace Weir.Node.Tests.Collect.Sources;

public sealed class RenamedSourceTests : IAsyncLifetime
{
    private const string Log = "targets = [{__path__ = 'DIR/a.log'}]";

    private const string InModule = "declare 'm' {;" + Loki + "loki.source.file 'old' {;" + Log + ";" + ToLoki
        + ";};};m 'shop' { }";

    private const string ThroughTenantStage = "loki.source.file 'next' {;" + Log
        + ";forward_to = [loki.process.p.receiver];};loki.process 'p' {;" + ToLoki
        + ";stage.tenant { value = 'shop' };};" + Loki;

    private readonly ReloadedSources _rig = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData(false, "url = 'http://loki:3100/push'; batch_wait = '5s'", true)]
    [InlineData(true, "url = 'http://loki:3100/push'", true)]
    [InlineData(false, "url = 'http://other:3100/push'", false)]
    [InlineData(true, "url = 'http://loki:3100/push'; tenant_id = 'shop'", false)]
    [InlineData(false, "url = 'http://loki:3100/push'; headers = {'X-Scope-OrgID' = 'shop'}", false)]
    public async Task Positions_follow_a_new_name_only_to_the_same_destination(
        bool restarts, string endpoint, bool inherits)
    {
        await ReadFirstAsync();
        if (restarts) await _rig.StopAsync(kills: true);

        await _rig.LoadAsync(Source("next").Replace(".w.", ".x.") + $"loki.write 'x' {{;endpoint {{;{endpoint};}};}}");

        await WriteAsync("2");
        Assert.Equal(inherits ? ["1", "2"] : ["1", "1", "2"], _rig.Receiver.Lines);
    }

    [Theory]
    [InlineData(InModule, "1 2")]
    [InlineData(ThroughTenantStage, "1 1 2")]
    public async Task A_module_is_the_same_route_and_a_tenant_stage_is_another(string next, string expected)
    {
        await ReadFirstAsync();

        await _rig.LoadAsync(next);

        await WriteAsync("2");
        Assert.Equal(expected, string.Join(' ', _rig.Receiver.Lines));
    }

    [Fact]
    public async Task A_source_whose_destinations_are_unknown_passes_nothing_on()
    {
        await ReadFirstAsync();
        await _rig.StopAsync();
        _rig.Positions.Forget(Assert.Single(_rig.Positions.List("source routes")).Source);

        await _rig.LoadAsync(Source("next") + Loki);

        await WriteAsync("2");
        Assert.Equal(["1", "1", "2"], _rig.Receiver.Lines);
    }

    [Fact]
    public async Task The_former_positions_are_removed_after_a_minute()
    {
        await ReadFirstAsync();
        await _rig.LoadAsync(Source("next") + Loki);
        await WriteAsync("2");
        var key = _rig.Positions.List("loki.source.file.old").Single(row => row.Source.Key.Contains('@')).Source;

        _rig.Time.Skip(TimeSpan.FromMinutes(1));

        await Signals.PollAsync("the end of the former position", () => _rig.Positions.Find(key) is null);
    }

    [Fact]
    public async Task The_destination_of_the_last_reload_counts()
    {
        var moved = Loki.Replace("loki:3100", "other:3100");
        await ReadFirstAsync();
        await _rig.LoadAsync(Source("old") + moved);

        await _rig.LoadAsync(Source("next") + moved);

        await WriteAsync("2");
        Assert.Equal(["1", "2"], _rig.Receiver.Lines);
    }

    [Fact]
    public async Task A_source_that_gets_its_name_back_at_once_sends_nothing_twice()
    {
        await ReadFirstAsync();

        foreach (var (label, line) in new[] { ("next", "2"), ("old", "3"), ("next", "4") })
        {
            await _rig.LoadAsync(Source(label) + Loki);
            await WriteAsync(line);
            await _rig.UntilAtEndAsync(label, "a.log");
        }

        Assert.Equal(["1", "2", "3", "4"], _rig.Receiver.Lines);
    }

    [Theory]
    [InlineData("old")]
    [InlineData("next")]
    public async Task A_second_source_reads_afresh_even_right_after_a_rename(string first)
    {
        await ReadFirstAsync();
        await _rig.LoadAsync(Source(first) + Loki);
        await WriteAsync("2");

        await _rig.LoadAsync(Source(first) + Source("second") + Loki);

        await _rig.UntilAtEndAsync("second", "a.log");
        Assert.Equal(["1", "2", "1", "2"], _rig.Receiver.Lines);
    }

    [Fact]
    public async Task Both_halves_of_a_split_source_inherit()
    {
        await ReadFirstAsync();

        await _rig.LoadAsync(Source("left") + Source("right") + Loki);
        _rig.Files.Write("a.log", "2\n");

        await _rig.UntilAtEndAsync("left", "a.log");
        await _rig.UntilAtEndAsync("right", "a.log");
        Assert.Equal(["1", "2", "2"], _rig.Receiver.Lines);
    }

    [Theory]
    [InlineData("", "1 2")]
    [InlineData("matches = 'PRIORITY=3'", "1 1 2")]
    public async Task A_journal_source_inherits_if_it_selects_the_same_entries(string matches, string expected)
    {
        _rig.Journal.Add(1, "MESSAGE=1", "PRIORITY=3");
        await _rig.LoadAsync(Journal("old", ""));
        await _rig.UntilLineAsync("1");
        await _rig.UntilStoredAsync("the cursor", position => position.Source.Key == "journal");

        await _rig.LoadAsync(Journal("next", matches));
        _rig.Journal.Add(2, "MESSAGE=2", "PRIORITY=3");

        await _rig.UntilLineAsync("2");
        Assert.Equal(expected, string.Join(' ', _rig.Receiver.Lines));

        static string Journal(string label, string more) =>
            $"loki.source.journal '{label}' {{;max_age = '876000h';{more};{ToLoki};}};{Loki}";
    }

    [Fact]
    public async Task A_Docker_source_inherits_the_positions_of_its_containers()
    {
        await using var engine = await FakeEngine.StartAsync();
        await using var graph = new ConfiguredGraph();
        engine.Put("web");
        engine.AnswerLog("web", SourceTrial.Sends(staysOpen: true, LogText.Out(1, "1")));
        engine.AnswerLog("web", SourceTrial.Sends(staysOpen: true, LogText.Out(1, "1"), LogText.Out(2, "2")));
        await graph.LoadAsync(Docker("old"));
        await graph.PositionAsync("loki.source.docker.old", "web");

        await graph.LoadAsync(Docker("next"));

        Assert.Equal(["1", "2"], await graph.Receiver.LinesAsync(2));

        string Docker(string label) => $$"""
            loki.source.docker "{{label}}" {
              host       = "{{engine.Host}}"
              targets    = [{__meta_docker_container_id = "web", job = "j"}]
              forward_to = [OUT]
            }
            """;
    }

    [Fact]
    public async Task A_Kubernetes_source_inherits_the_positions_of_its_containers()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await using var graph = new ConfiguredGraph();
        var start = new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
        cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        cluster.Write("web", start, "1");
        await graph.LoadAsync(Pods("old"));
        await graph.PositionAsync("loki.source.kubernetes.old", "uid-p/web");

        await graph.LoadAsync(Pods("next"));
        cluster.Write("web", start.AddSeconds(1), "2");

        Assert.Equal(["1", "2"], await graph.Receiver.LinesAsync(2));

        string Pods(string label) => $$"""
            loki.source.kubernetes "{{label}}" {
              targets = [{
                __pod_namespace__ = "shop", __pod_name__ = "p", __pod_container_name__ = "web", __pod_uid__ = "uid-p",
              }]
              forward_to = [OUT]
              client { api_server = "{{cluster.Client.ApiServer}}" }
            }
            """;
    }

    private static string Source(string label) => $"loki.source.file '{label}' {{;{Log};{ToLoki};}};";

    private async Task ReadFirstAsync()
    {
        await _rig.LoadAsync(Source("old") + Loki);
        await WriteAsync("1");
        await _rig.UntilAtEndAsync("old", "a.log");
    }

    private Task WriteAsync(string line)
    {
        _rig.Files.Write("a.log", $"{line}\n");
        return _rig.UntilLineAsync(line);
    }
}
