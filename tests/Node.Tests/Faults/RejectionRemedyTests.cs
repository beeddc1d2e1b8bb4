using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>An operator follows the printed remedy of a rejection once, step by step. The lines are two hours old, and
/// their stream has current ones.</summary>
[Trait("Kind", "Wording")]
[Trait("Kind", "Slow")]
public sealed partial class RejectionRemedyTests(RealLoki real) : FaultTrial, IClassFixture<RealLoki>
{
    private const int LineCount = 150;

    private static readonly Dictionary<string, TenantLimits> Causes = new()
    {
        ["rejected.entries"] = new(LineBytes: 3),
        ["rejected.dead_letters"] = new(),
        ["rejected.stream_limit"] = new(),
        ["rejected.ingestion_blocked"] = new(IsBlocked: true),
        ["rejected.too_new"] = new(),
        ["rejected.too_old"] = new(PastHours: 1),
        ["rejected.too_far_behind"] = new(),
        ["rejected.records_too_far_behind"] = new(),
        ["rejected.unconfirmed"] = new(),
    };

    private AdjustableLoki _loki = new(NeedsAttribute.Has(Need.Loki) ? real : null);
    private List<string> _written = [];
    private string _code = "";
    private string _inComponent = "";
    private string _inEndpoint = "";

    public static IEnumerable<object[]> Cases => Causes.Keys
        .Select(code => new object[] { code, code == "rejected.records_too_far_behind" })
        .Concat([["rejected.too_old", true], ["rejected.ingestion_blocked", true]]);

    private string Configuration => _loki.GetsOtlp
        ? """otelcol.exporter.otlphttp "o" { client { endpoint = "http://127.0.0.1:1/otlp" } }""" : $$"""
        loki.source.file "s" {
          targets    = [{ __path__ = "{{Folder}}/a.log", service_name = "shop" }]
          forward_to = [loki.process.p.receiver]
        }
        loki.process "p" {
          stage.regex { expression = "(?P<time>.+) (?P<id>.+)" }
          stage.timestamp {
            source = "time"
            format = "UnixMs"
          }
          {{(_code == "rejected.stream_limit" ? "stage.labels { values = { id = \"\" } }" : "")}}
          stage.structured_metadata { values = { written = "time" } }
          stage.label_drop { values = ["filename"] }
          forward_to = [loki.write.w.receiver]
        }
        loki.write "w" {
          endpoint {
            url       = "http://127.0.0.1:1/push"
            tenant_id = "{{_loki.Tenant}}"
            {{_inEndpoint}}
          }
          {{_inComponent}}
        }
        """;

    /// <summary><c>RemoteWriteTests</c> follows the remedy for samples, with Prometheus. Used-up retries need a
    /// resend only in a RabbitMQ fleet.</summary>
    [Fact]
    public void Every_remedy_with_a_resend_is_followed() => Assert.Equal(
        FaultCatalogue.All.Where(kind => kind.Remedy.Contains("deadletters resend")).Select(kind => kind.Code).Order(),
        Causes.Keys.Concat(["rejected.late_samples", "rejected.retries_exhausted"]).Order());

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task One_pass_delivers_every_line_once(string code, bool isOtlp)
    {
        _loki.GetsOtlp = isOtlp;
        await ProvokeAsync(code);

        var remedy = Output.ToString().Split('\n').First(line => line.TrimStart().StartsWith('→'));
        foreach (Match step in RemedyStep().Matches(remedy)) await FollowAsync(step.Value);

        Step = TimeSpan.FromSeconds(code == "rejected.too_new" ? 30 : 1);
        await ExpectLedgerAsync(total => Count(total, "delivered") == LineCount && Count(total, "deadLetters") == 0);
        await UntilAsync("all lines in Loki", async () => (await _loki.ListLinesAsync()).Count >= LineCount);
        Assert.Equal(_written.Order(), await _loki.ListLinesAsync());
        Assert.Equal(204, await _loki.SendCurrentAsync("new"));
        if (code == "rejected.stream_limit") Assert.True(await AuditAsync() == 0, $"{Output}{Errors}");
    }

    [Theory]
    [InlineData("drop_label", true)]
    [InlineData("warn", false)]
    public async Task A_resend_after_a_restart_never_drops_a_label(string action, bool isDemoted)
    {
        _loki = new AdjustableLoki(real: null);
        await ProvokeAsync("rejected.stream_limit");
        await _loki.SetLimitsAsync(new TenantLimits(Streams: 500));
        _inComponent = $"cardinality_guard {{ action = \"{action}\" }}";
        await StopAsync();
        await StartAsync(Configuration);

        Assert.Equal(0, await AskAsync("deadletters", "resend", "--all"));

        await ExpectLedgerAsync(total => Count(total, "delivered") == LineCount);
        var last = _loki.ListHeld()[^1];
        Assert.Equal((isDemoted, !isDemoted), (last.Metadata.Contains("\"id\""), last.Stream.Contains("id=")));
        Assert.Contains("written", last.Metadata);
        Assert.Empty(Running.Delivery.Cardinality);
    }

    [Fact]
    public async Task Lines_that_Loki_may_have_keep_their_labels()
    {
        _loki = new AdjustableLoki(real: null);
        _inEndpoint = "reconcile { prove = false }";
        await ProvokeAsync("rejected.stream_limit");
        Assert.Contains("max_global_streams_per_user", Output.ToString());
        await _loki.SetLimitsAsync(new TenantLimits(Streams: 500));
        _inComponent = "cardinality_guard {\n action = \"demote\"\n max_values_per_label = 1\n }";
        _inEndpoint = "";
        await ReloadAsync(Configuration);

        Assert.Equal(0, await AskAsync("deadletters", "resend", "--all"));

        await ExpectLedgerAsync(total => Count(total, "delivered") == LineCount);
        var streams = _loki.ListHeld().ToLookup(entry => entry.Line, entry => entry.Stream);
        Assert.DoesNotContain("id=", Assert.Single(streams[_written[40]])); // it was rejected by itself
        Assert.Contains("id=", Assert.Single(streams[_written[120]]));
    }

    protected override IPushClient OpenEndpoint(string destination) => _loki;

    private static long Count(JsonNode total, string outcome) => (long)total[outcome]!["lines"]!;

    private async Task ProvokeAsync(string code)
    {
        _code = code;
        if (code is "rejected.too_far_behind" or "rejected.dead_letters") _inEndpoint = "time_sharding = false";
        Step = TimeSpan.FromMilliseconds(100);
        await _loki.SetLimitsAsync(Causes[code]);
        _loki.DropsNext = code == "rejected.unconfirmed";
        var first = Time.GetUtcNow().AddMinutes(code == "rejected.too_new" ? 30 : -120).ToUnixTimeMilliseconds();
        _written = [.. Enumerable.Range(0, LineCount).Select(number => $"{first + number} {number}")];
        await File.WriteAllLinesAsync($"{Folder}/a.log", _written);
        await StartAsync(Configuration);
        if (_loki.GetsOtlp)
        {
            var records = _written.Select(
                line => $"{{'timeUnixNano':'{line.Split(' ')[0]}000000','body':{{'stringValue':'{line}'}}}}");
            var batch = TelemetryText.Batch(OtlpSignal.Logs, string.Join(',', records), "@service.name=shop");
            batch.Losses = new Sender();
            using var inlet = Running.Delivery.TelemetryReceiverOf("otelcol.exporter.otlphttp.o.logs").Open();
            await inlet.SendAsync(batch, default);
        }

        await ExpectLedgerAsync(total => Count(total, "delivered") + Count(total, "deadLetters") == LineCount);
        if (code == "rejected.dead_letters")
        {
            _inEndpoint = ""; // the cause has been removed since
            await ReloadAsync(Configuration);
            Time.Skip(TimeSpan.FromMinutes(6));
        }

        await UntilAsync(code, async () => await AskAsync("status") >= 0 && Output.ToString().Contains($"[{code}]"));
    }

    private async Task FollowAsync(string step)
    {
        switch (step.Split(' '))
        {
            case ["cardinality_guard", ..]: _inComponent = step; break;
            case ["remove", "time_sharding", ..]: _inEndpoint = ""; break;
            case ["weir", "reload"]: await ReloadAsync(Configuration); break;
            case ["weir", .. var arguments]: Assert.Equal(0, await InvokeAsync(Root(), arguments)); break;
            case ["freed", ..]: await _loki.FreeIdleStreamsAsync(); break;
            default:
                await _loki.SetLimitsAsync(step switch
                {
                    "fix the cause" => _loki.Limits with { LineBytes = 200 },
                    "it is lifted" => _loki.Limits with { IsBlocked = false },
                    "reject_old_samples_max_age" => _loki.Limits with { PastHours = 168 },
                    "time_sharding_enabled: true" => _loki.Limits with { ShardsByTime = true },
                    _ => _loki.Limits with { AheadMinutes = 60 }, // stands for waiting until their time
                });
                break;
        }
    }

    private async Task<int> AuditAsync()
    {
        using var query = await _loki.CreateQueryAsync();
        var (id, settings) = Running.Delivery.Destinations.Single(destination => destination.Id == "loki.write.w");
        var endpoint = settings.Endpoints[0] with { Lookup = new EndpointLookup(query, true, false, Time) };
        await Running.Delivery.ApplyAsync(id, settings with { Endpoints = [endpoint] });
        var exitCode = await AskAsync("audit", "--lines", "--json");
        Assert.Equal(LineCount, (int)JsonNode.Parse(Output.ToString())!["lines"]!);
        return exitCode;
    }

    private Task ExpectLedgerAsync(Func<JsonNode, bool> holds) => UntilAsync("the ledger",
        async () => await AskAsync("ledger", "--json") == 0 && holds(JsonNode.Parse(Output.ToString())!["total"]!));

    [GeneratedRegex(@"cardinality_guard \{.*?\}|remove time_sharding = false|weir reload"
        + "|weir deadletters resend[^`]*|freed the idle streams|fix the cause|it is lifted|reject_old_samples_max_age"
        + "|time_sharding_enabled: true|when their time has come")]
    private static partial Regex RemedyStep();

    /// <summary>The ledger counts only the data of a source.</summary>
    private sealed class Sender : ILossCounter
    {
        public string Source => "otelcol.receiver.otlp.in";

        public void GiveUp(int lines) => Assert.Fail($"{lines} records were given up");
    }
}
