using System.Security.Cryptography;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.Operate.Requests;
using Weir.Routing.Foundation.Sampling;

namespace Weir.Node.Tests.Application.Checking.Planning;

[Trait("Kind", "Slow")]
public sealed class PlanPipelineTests
{
    private const string Multiline = "stage.multiline { firstline = \"^start\" }\n";
    private const string DropDebug = "stage.drop { expression = \"debug\" }\n";
    private const string Redact = "stage.replace {\n expression = `card=(\\S+)`\n replace = \"hidden\"\n}\n";
    private const string CardLabel =
        "stage.regex { expression = `card=(?P<app>\\S+)` }\nstage.labels { values = { app = \"\" } }\n";

    [Fact]
    public async Task A_broad_drop_rule_is_reported_with_its_errors_and_a_narrow_one_raises_no_warning()
    {
        var rig = Sample("level=debug a", "level=error debugger died", "level=info b", "level=info c");

        var broad = await rig.PlanAsync(Pipeline(), Pipeline(DropDebug));
        var narrow = await rig.PlanAsync(Pipeline(), Pipeline(DropDebug.Replace("debug", "level=debug")));

        var service = Assert.Single(broad.Services);
        Assert.Equal((new(4, 62, 1), new(2, 24, 1)), (service.Before, service.After));
        Assert.Equal((2, 1), (service.NewlyDropped, service.NewlyDroppedErrors));
        Assert.Equal(["loki.process.p (drop_stage)"], service.DroppedBy);
        Assert.Contains(new("dropped-error", "{job=\"shop\"} level=error debugger died", null), service.Examples);
        Assert.Equal("drops-errors", Assert.Single(broad.Warnings).Code);
        Assert.Equal(1, narrow.Services[0].NewlyDropped);
        Assert.Empty(narrow.Warnings);
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(5, false)]
    public async Task A_new_label_raises_a_warning_only_with_many_values(int values, bool isHigh)
    {
        var report = await Sample([.. Enumerable.Range(0, 400).Select(i => $"card={i % values}")])
            .PlanAsync(Pipeline(), Pipeline(CardLabel));

        Assert.Equal(values, report.Services[0].After.Streams);
        Assert.Contains("0", Assert.Single(report.Services[0].Labels).Added);
        Assert.Equal(isHigh, report.Warnings.Any(warning => warning.Code == "high-cardinality"));
    }

    [Theory]
    [InlineData(Redact, "")]
    [InlineData(Redact, CardLabel + Redact)]
    [InlineData(Redact, CardLabel + "stage.tenant { source = \"app\" }")]
    [InlineData(Redact, CardLabel + "stage.structured_metadata { values = { app = \"\" } }")]
    [InlineData(Redact, DropDebug)]
    [InlineData(DropDebug, "")]
    [InlineData(DropDebug, CardLabel)]
    [InlineData(DropDebug, Multiline)]
    public async Task Text_that_is_redacted_or_dropped_now_never_leaves_the_host(string current, string candidate)
    {
        var rig = Sample("start one", "debug card=topsecret", "start two");

        var report = await rig.PlanAsync(Pipeline(current), Pipeline(candidate));

        Assert.NotEmpty(report.Services.SelectMany(service => service.Examples));
        Assert.DoesNotContain("topsecret", rig.Sent);
    }

    [Fact]
    public async Task A_new_redaction_is_shown_and_a_variable_is_masked()
    {
        const string Variable = "stage.static_labels { values = { path = sys.env(\"PATH\") } }";
        var rig = Sample("paid card=4111");

        var redacted = await rig.PlanAsync(Pipeline(), Pipeline(Redact));
        await rig.PlanAsync(Pipeline(), Pipeline(Variable));

        Assert.Equal("{job=\"shop\"} paid card=hidden", Assert.Single(redacted.Services[0].Examples).After);
        Assert.Contains("***", rig.Sent);
        Assert.DoesNotContain("/bin", rig.Sent);
    }

    [Fact]
    public async Task Records_that_the_sample_cuts_are_not_quoted()
    {
        const string Whole = Multiline + "stage.drop { expression = `(?s)start key.*end` }\n";
        var rig = new PlanRig { StartsMidRecord = true }
            .Add("loki.source.api.a", "", "{job=\"shop\"}", "topsecret", "end", "start key", "topsecret");

        var report = await rig.PlanAsync(Pipeline(Whole), Pipeline("stage.drop { expression = \".\" }"));

        Assert.Equal(4, report.Sample.Lines);
        Assert.DoesNotContain("topsecret", rig.Sent);
    }

    [Fact]
    public async Task Lines_that_a_new_multiline_stage_joins_do_not_count_as_dropped()
    {
        var report = await Sample("start a", " at b", " at c", "start debug", "start d", " at e")
            .PlanAsync(Pipeline(), Pipeline(Multiline + DropDebug));

        var service = report.Services[0];
        Assert.Equal((6, 2, 1), (service.Before.Lines, service.After.Lines, service.NewlyDropped));
    }

    [Fact]
    public async Task Unchanged_sampling_and_a_blocking_limit_drop_nothing_new()
    {
        const string Sampling = "stage.sampling { rate = 0.5 }\n";

        var report = await Sample([.. Enumerable.Repeat("line", 1000)])
            .PlanAsync(Pipeline(Sampling), Pipeline(Sampling + "stage.limit {\n rate = 1\n burst = 1\n}"));

        Assert.InRange(report.Services[0].After.Lines, 400, 600);
        Assert.Equal(0, report.Services[0].NewlyDropped);
    }

    [Fact]
    public async Task A_busy_input_is_scaled_up_and_leaves_room_for_a_quiet_one()
    {
        var report = await Sample([.. Enumerable.Range(0, 50_000).Select(i => i % 4 == 0 ? "debug" : "other")])
            .Add("loki.source.api.a", "late", "{job=\"quiet\"}", "one").PlanAsync(Pipeline(), Pipeline(DropDebug));

        Assert.Equal((TrafficSample.LinesMax / 2 + 1, 50_001), (report.Sample.Lines, report.Sample.LinesSeen));
        Assert.Equal([37_500, 1], report.Services.Select(service => service.After.Lines));
    }

    [Fact]
    public async Task Changes_of_tenant_and_destination_are_reported_without_credentials()
    {
        var candidate = Pipeline("stage.tenant { value = \"team\" }").Replace("127.0.0.1:1", "me:pass@127.0.0.1:2");

        var report = await Sample("line").PlanAsync(Pipeline(), candidate);

        Assert.Equal(["team", "loki.write.w (127.0.0.1:2)"], report.Services[0].Routes.SelectMany(one => one.Added));
        Assert.Equal(["route-changed", "route-changed"], report.Warnings.Select(warning => warning.Code));
    }

    [Fact]
    public async Task A_stop_of_delivery_is_predicted_only_if_nothing_remains()
    {
        Assert.True(await StopsAsync(Sample("debug"), Pipeline(DropDebug)));
        Assert.True(await StopsAsync(new PlanRig(), "// collect nothing"));
        Assert.False(await StopsAsync(Sample("debug", "other"), Pipeline(DropDebug)));
        Assert.False(await StopsAsync(new PlanRig(), Pipeline(DropDebug)));

        static async Task<bool> StopsAsync(PlanRig rig, string candidate) =>
            (await rig.PlanAsync(Pipeline(), candidate)).Warnings.Any(warning => warning.Code == "stops-delivery");
    }

    [Fact]
    public async Task A_file_that_the_host_lacks_rejects_the_candidate()
    {
        var report = await Sample("line")
            .PlanAsync(Pipeline(), Pipeline() + "\nlocal.file \"f\" { filename = \"/missing/token\" }");

        Assert.Equal(PlanOutcome.Rejects, report.Hosts[0].Outcome);
        Assert.Contains("/missing/token", report.Hosts[0].Reason);
    }

    [Theory]
    [InlineData(null, "not managed")]
    [InlineData(true, "not trusted")]
    public async Task A_host_checks_opt_in_and_signature_before_it_reads_a_candidate(bool? managed, string error)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var keyFile = Path.GetTempFileName();
        await File.WriteAllTextAsync(keyFile, key.ExportSubjectPublicKeyInfoPem());
        var service = new PlanService(
            null!, new ManagedSettings(managed, null, keyFile).FindRejection, null!, CancellationToken.None);

        var answer = await service.AnswerAsync(
            new() { PlanConfiguration = new() { Plan = 1, File = "a.alloy", Text = Pipeline() } }, default);

        File.Delete(keyFile);
        Assert.Contains(error, Assert.Single(NodeAnswers.Read<HostPlan>(answer).Errors));
    }

    private static PlanRig Sample(params string[] lines) =>
        new PlanRig().Add("loki.source.api.a", "", "{job=\"shop\"}", lines);

    private static string Pipeline(string stages = "") => $$"""
        loki.source.api "a" { forward_to = [loki.process.p.receiver] }
        loki.process "p" {
          {{stages}}
          forward_to = [loki.write.w.receiver]
        }
        loki.write "w" {
          endpoint { url = "http://127.0.0.1:1/loki/api/v1/push" }
        }
        """;
}
