using System.Text;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Application.Checking.Planning;

/// <summary>The plan that a managed host makes before it loads a revision.</summary>
[Trait("Kind", "Slow")]
public sealed class ForecastTests : IDisposable
{
    private const string Current = """
        loki.source.api "in" { forward_to = [loki.process.p.receiver] }
        loki.source.file "app" {
          targets    = [{ __path__ = "FOLDER/*.log" }]
          forward_to = [loki.write.default.receiver]
          file_match { enabled = true }
        }
        loki.process "p" {
          // stage
          forward_to = [loki.write.default.receiver]
        }
        loki.write "default" { tenant_id = "shop" }
        // source
        """;

    private const string DropNoise = "stage.drop { expression = \"noise\" }";
    private const string Forward = "\nforward_to = [loki.write.default.receiver]\n}";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-forecast-");

    public void Dispose() => _folder.Delete(recursive: true);

    /// <param name="samples">The line of each sample of two seconds.</param>
    [Theory]
    [Provokes("revision.stops_delivery")]
    [InlineData("order", null, true)]
    [InlineData("noise,noise,,noise,,,,,,,,,,,order", null, true)]
    [InlineData("noise,noise,,noise,,,,,,,,,,,,order", "revision.stops_delivery", true)]
    [InlineData(",,,noise", "revision.stops_delivery", true)]
    [InlineData(",,,,noise", null, false)]
    public async Task A_host_samples_until_a_line_passes_or_the_time_is_up(string samples, string? code, bool hasLines)
    {
        var forecast = await ForecastAsync("// stage", DropNoise, samples);

        Assert.Equal((code, hasLines), (forecast.Objection?.Code, forecast.HasLines));
    }

    [Theory]
    [InlineData("shop", "shpo", "", "shpo")]
    [InlineData("shop", "billing", "line", null)]
    [InlineData("// stage", "stage.tenant { value = \"shpo\" }", "line", "shpo")]
    [InlineData("// stage", "stage.regex { expression = \"(?P<t>.+)\" }\nstage.tenant { source = \"t\" }", "x9", "***")]
    public async Task A_new_tenant_without_an_entry_is_named_unless_it_comes_from_a_line(
        string old, string next, string samples, string? tenant) =>
        Assert.Equal(tenant, (await ForecastAsync(old, next, samples)).Objection?["tenant"]);

    [Theory]
    [Provokes("revision.source_unreadable")]
    [InlineData("*.log", "*.lgo", "app.log")]
    [InlineData("// source", "loki.source.file \"n\" {\ntargets = [{ __path__ = \"FOLDER/no\" }]" + Forward, "/no")]
    [InlineData("// source", "loki.source.journal \"n\" {\npath = \"FOLDER/no\"" + Forward, "/no")]
    [InlineData("// source", "loki.source.docker \"n\" {\nhost = \"unix://FOLDER/no\"\ntargets = []" + Forward, "/no")]
    [Trait("Kind", "Wording")]
    public async Task An_input_that_cannot_be_read_is_named(string old, string next, string path)
    {
        var fault = (await ForecastAsync(old, next)).Objection;

        Assert.Equal("revision.source_unreadable", fault?.Code);
        Assert.Contains(path, fault!["error"]);
    }

    [Theory]
    [InlineData("loki.source.file \"n\" {\ntargets = [{ __path__ = \"FOLDER/new.txt\" }]" + Forward)]
    [InlineData("loki.source.file \"n\" {\ntargets = []" + Forward)]
    [InlineData("prometheus.scrape \"n\" {\ntargets = []\nforward_to = []\n}")]
    public async Task What_a_plan_does_not_evaluate_is_no_objection(string source) =>
        Assert.Null((await ForecastAsync("// source", source)).Objection);

    [Fact]
    [Provokes("revision.plan_failed")]
    public async Task A_plan_that_fails_is_an_objection() =>
        Assert.Equal("revision.plan_failed", (await ForecastAsync("// stage", DropNoise, "reload")).Objection?.Code);

    private async Task<RevisionForecast> ForecastAsync(string old, string next, string samples = "")
    {
        foreach (var name in new[] { "app.log", "new.txt" }) await File.WriteAllTextAsync($"{_folder}/{name}", "");
        var (time, events) = (new ManualTime(), new NodeEvents(new RecordingLog(), new MetricRegistry()));
        var state = new ConfigurationState("config.alloy", events.Metrics, time);
        state.Taken(Read(Current));
        await using var running = new ReplayGraph([], time.GetUtcNow(), time);
        Assert.Empty(await running.LoadAsync(state.InForce!, default));
        var planner = new HostPlanner(events, state, () => running.Components)
        {
            Time = new SampleClock(index => Offer(samples.Split(',').ElementAtOrDefault(index) ?? "")),
            FindRoutes = _ => [new("e", id => id is "shop" or "billing" ? TenantRule.Send : TenantRule.Hold, default)],
        };
        return await planner.ForecastAsync(Read(Current.Replace(old, next, StringComparison.Ordinal)),
            new RunRevision { ConsentMs = 30_000, LineWaitMs = 8_000 }, default);

        ReadConfiguration Read(string text) =>
            PlanRig.Read(text.Replace("FOLDER", _folder.FullName, StringComparison.Ordinal));

        void Offer(string line)
        {
            if (line == "reload") state.Taken(Read(Current));
            using var batch = new LogBatch();
            var sets = new LabelSets();
            if (line.Length > 0) batch.Add(1, sets.With(sets.Empty, "job", "a"), Encoding.UTF8.GetBytes(line), 0);
            events.Sampler.Offer("loki.source.api.in", batch, holdsLines: false);
        }
    }

    /// <summary>Supplies the lines of each sample, and skips its duration.</summary>
    private sealed class SampleClock(Action<int> supply) : TimeProvider
    {
        private int _samples;

        public override long GetTimestamp() => 2 * _samples * TimestampFrequency;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != TimeSpan.FromSeconds(2)) return base.CreateTimer(callback, state, dueTime, period);
            supply(_samples++);
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
