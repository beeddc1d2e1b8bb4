using System.Net;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Operate.Monitoring;

public sealed class HealthRoutesTests
{
    private readonly List<ComponentState> _components = [State("loki.write.a", HealthState.Healthy, "fine")];
    private IReadOnlyList<string> _errors = [];
    private string _unready = "it waits";

    [Theory]
    [InlineData("/-/ready", "Weir is ready.")]
    [InlineData("/ready", "ready")]
    public async Task Ready_says_whether_the_configuration_is_in_force_and_why_not(string path, string text)
    {
        await using var rig = await AdminRig.StartAsync(Routes());

        var before = await rig.GetAsync(path);
        _unready = "";
        var after = await rig.GetAsync(path);

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "Weir is not ready: it waits"), before);
        Assert.Equal((HttpStatusCode.OK, text), after);
    }

    [Theory]
    [InlineData("/-/ready", HttpStatusCode.OK, "Weir is ready.")]
    [InlineData("/ready", HttpStatusCode.OK, "ready")]
    [InlineData("/-/healthy", HttpStatusCode.InternalServerError, "use the node's address to see details")]
    public async Task Probes_are_answered_under_any_name_and_tell_nothing_else(
        string path, HttpStatusCode status, string text)
    {
        await using var rig = await AdminRig.StartAsync(new HealthRoutes(
            () => "", () => [State("loki.source.file.a", HealthState.Unhealthy, "/secret.log")],
            _ => Task.FromResult<IReadOnlyList<string>>([])));
        rig.Client.DefaultRequestHeaders.Host = "weir.logging.svc";

        Assert.Equal((status, text), await rig.GetAsync(path));
    }

    [Theory]
    [InlineData("/-/ready", "", HttpStatusCode.OK)]
    [InlineData("/ready", "it waits", HttpStatusCode.ServiceUnavailable)]
    [InlineData("/-/healthy", "", HttpStatusCode.OK)]
    [InlineData("/metrics", "", HttpStatusCode.OK)]
    [InlineData("/-/reload", "", HttpStatusCode.MethodNotAllowed)]
    public async Task HEAD_gets_the_status_of_a_probe_and_reloads_nothing(
        string path, string unready, HttpStatusCode status)
    {
        _unready = unready;
        await using var rig = await AdminRig.StartAsync(Routes(), new MetricsRoutes(new MetricRegistry()));

        using var request = new HttpRequestMessage(HttpMethod.Head, path);
        using var answer = await rig.Client.SendAsync(request);

        Assert.Equal(status, answer.StatusCode);
    }

    [Theory]
    [InlineData("alloy", "/-/ready", true, "Alloy is ready.\nWeir is ready.")]
    [InlineData("alloy", "/-/ready", false, "Alloy is not ready.\nWeir is not ready: it waits")]
    [InlineData("alloy", "/-/healthy", true, "All Alloy components are healthy.\nAll components are healthy.")]
    [InlineData("alloy", "/-/healthy", false, "unhealthy components:\n1 unhealthy:\nb: broken")]
    [InlineData("promtail", "/ready", true, "Ready\nready")]
    [InlineData("promtail", "/ready", false, "Not ready\nWeir is not ready: it waits")]
    public async Task In_the_place_of_another_program_a_probe_has_its_words_too(
        string program, string path, bool succeeds, string text)
    {
        if (succeeds) _unready = "";
        else _components.Add(State("b", HealthState.Unhealthy, "broken"));
        await using var rig = await AdminRig.StartAsync(
            new HealthRoutes(() => _unready, () => _components, _ => Task.FromResult(_errors))
            {
                Original = program == "alloy" ? ProbeWords.Alloy : ProbeWords.Promtail,
            });

        Assert.Equal(text, (await rig.GetAsync(path)).Text);
    }

    [Fact]
    public async Task Healthy_lists_what_is_not()
    {
        await using var rig = await AdminRig.StartAsync(Routes());

        var well = await rig.GetAsync("/-/healthy");
        _components.Add(State("loki.source.file.b", HealthState.Unhealthy, "the folder is not readable"));
        var ill = await rig.GetAsync("/-/healthy");

        Assert.Equal((HttpStatusCode.OK, "All components are healthy."), well);
        Assert.Equal(HttpStatusCode.InternalServerError, ill.Status);
        Assert.Equal("1 unhealthy:\nloki.source.file.b: the folder is not readable", ill.Text);
    }

    [Fact]
    public async Task What_works_and_should_be_looked_at_is_named_and_healthy()
    {
        await using var rig = await AdminRig.StartAsync(Routes());

        _components.Add(State("discovery.relabel.c", HealthState.Degraded, "0 of 5 targets kept"));
        var degraded = await rig.GetAsync("/-/healthy");

        Assert.Equal(
            (HttpStatusCode.OK, "1 degraded:\ndiscovery.relabel.c: 0 of 5 targets kept"), degraded);
    }

    [Fact]
    public async Task Healthy_says_what_ails_the_spool_and_which_sources_it_holds_back()
    {
        _components.Add(State("loki.source.file.b", HealthState.Blocked, "held back by the spool"));
        await using var rig = await AdminRig.StartAsync(new HealthRoutes(
            () => _unready, () => _components, _ => Task.FromResult(_errors), () => "its disk is full"));

        var ill = await rig.GetAsync("/-/healthy");

        Assert.Equal(HttpStatusCode.InternalServerError, ill.Status);
        Assert.Equal(
            "2 unhealthy:\nspool: its disk is full\nloki.source.file.b: held back by the spool", ill.Text);
    }

    [Fact]
    public async Task Reload_answers_the_errors_of_a_configuration_that_is_not_taken_over()
    {
        await using var rig = await AdminRig.StartAsync(Routes());

        using var good = await rig.Client.PostAsync("/-/reload", null);
        _errors = ["a.alloy:1:1: first", "a.alloy:2:1: second"];
        using var bad = await rig.Client.PostAsync("/-/reload", null);

        Assert.Equal(HttpStatusCode.OK, good.StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, bad.StatusCode);
        var text = await bad.Content.ReadAsStringAsync();
        Assert.All(_errors, error => Assert.Contains(error, text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Metrics_are_in_Prometheus_text_format()
    {
        var metrics = new MetricRegistry();
        metrics.Counter("a_total", "A counter.").With().Add(2);
        await using var rig = await AdminRig.StartAsync(new MetricsRoutes(metrics));

        using var answer = await rig.Client.GetAsync("/metrics");

        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", answer.Content.Headers.ContentType?.ToString());
        Assert.EndsWith("\na_total 2\n", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_paths_components_and_methods_are_named_so()
    {
        await using var rig = await AdminRig.StartAsync(Routes(), new ComponentRoutes(() => _components));

        var unknown = await rig.GetAsync("/nothing/here");
        var component = await rig.GetAsync("/api/v1/components/loki.write.b");
        using var method = await rig.Client.DeleteAsync("/-/ready");

        Assert.Equal(HttpStatusCode.NotFound, unknown.Status);
        Assert.Equal(HttpStatusCode.NotFound, component.Status);
        Assert.Contains("component loki.write.b not found", component.Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, method.StatusCode);
    }

    private HealthRoutes Routes() => new(() => _unready, () => _components, _ => Task.FromResult(_errors));

    private static ComponentState State(string id, HealthState state, string message) =>
        new(id, "probe", new Health(state, message, DateTimeOffset.UnixEpoch), [], null, null, null);
}
