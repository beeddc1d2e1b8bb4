using System.Text.RegularExpressions;
using Weir.Node.Deliver.Destinations;
using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations.Contract;

/// <summary>Retries and dead letters depend on Loki's statuses and texts. The same pushes go to the imitation and to a
/// real Loki, and the answers of both go to Weir's classifier.</summary>
public sealed partial class LokiContractTests(RealLoki loki) : IClassFixture<RealLoki>
{
    private static readonly CaseLine Long = new("a2") { Bytes = 201 };
    private static readonly CaseLine Old = new("a2") { Age = TimeSpan.FromDays(8) };
    private static readonly CaseLine Behind = new("a2") { Age = TimeSpan.FromHours(2) };

    private static readonly LokiCase[] Cases =
    [
        new("accepted", 204, Verdict.Accepted, "a1", "b1") { Stored = "a1 b1" },
        new("repeated", 204, Verdict.Accepted, "a1") { Before = ["a1"], Stored = "a1" },
        Invalid("long", "a1 a3 b1", refused: "a2", confirmed: "a1 a3", "a1", Long, "a3", "b1"),
        Invalid("long-twice", "a1", refused: "a2 a3", confirmed: "a1", "a1", Long, Long with { Id = "a3" }),
        Invalid("old", "a1", refused: "a2", confirmed: "a1", Old, "a1"),
        Invalid("new", "a1", refused: "a2", confirmed: "a1", "a1", Old with { Age = TimeSpan.FromHours(-1) }),
        Invalid("old-and-long", "a1 b1", "a2 b2", "a1 b1", Old, "a1", "b1", Long with { Id = "b2" }),
        Invalid("label-count", "b1", "a1 a2", "", [.. Labelled(", b=\"1\", c=\"1\", z=\"1\""), "b1"]),
        Invalid("label-name", "b1", "a1 a2", "", [.. Labelled($", {new string('z', 21)}=\"1\""), "b1"]),
        Invalid("label-value", "b1", "a1 a2", "", [.. Labelled($", z=\"{new string('v', 31)}\""), "b1"]),
        // Labels that Loki cannot parse make it reject the whole request.
        new("label-syntax", 400, Verdict.Invalid, [.. Labelled(", b.c=\"1\""), "b1"]),
        new("label-rune", 400, Verdict.Invalid, [.. Labelled(", b=\"\uFFFD\""), "b1"]),
        Invalid("behind", "a1 a3", refused: "a2", confirmed: "a3", Behind, "a3") with
        {
            Before = ["a1"], IsWhole = false,
        },
        // An ingester reports only the error of the last stream, and its error replaces those of the distributor.
        new("behind-hidden", 204, Verdict.Accepted, Behind, "b1") { Before = ["a1"], Stored = "a1 b1" },
        new("behind-hidden-by-itself", 204, Verdict.Accepted, Behind, new("a3") { Element = 1 })
        {
            Before = ["a1"], Stored = "a1 a3",
        },
        new("inside-window", 204, Verdict.Accepted, Behind with { Age = TimeSpan.FromMinutes(59) })
        {
            Before = ["a1"], Stored = "a1 a2",
        },
        new("time-shard", 204, Verdict.Accepted, Behind with { Labels = ", __time_shard__=\"0_3600\"" })
        {
            Before = ["a1"], Stored = "a1 a2",
        },
        new("empty", 422, Verdict.Invalid),
        Invalid("behind-hides-long", "a1", refused: "a2", confirmed: "", Long with { Id = "b1" }, Behind) with
        {
            Before = ["a1"], IsWhole = false,
        },
        new("blocked", 260, Verdict.Blocked, "a1", "z1") { Stored = "a1" },
        Invalid("long-hides-blocked", "a1", refused: "a2", confirmed: "a1", "a1", Long, "z1"),
        new("blank-name", 500, Verdict.Tainted, "a1", new("a2") { MetadataName = "имя" }),
        new("empty-name", 500, Verdict.Tainted, "a1", new("a2") { MetadataName = "" }),
        new("grpc-size", 500, Verdict.TooLarge, Fill(200, 200)) { IsInDoubt = true },
        new("decompressed-size", 400, Verdict.TooLarge, Fill(400, 200)),
        new("compressed-size", 413, Verdict.TooLarge, Fill(10_000, 200)),
        new("above-rate", 429, Verdict.Throttled, Fill(3, 100)) { IsAboveRate = true },
        new("above-burst", 429, Verdict.Throttled, Fill(3, 100)),
        new("stream-rate", 429, Verdict.Throttled, ["b1", .. Fill(2, 100)])
        {
            Stored = "b1", IsInDoubt = true, IsAboveRate = true,
        },
        new("stream-rate-hidden", 204, Verdict.Accepted, [.. Fill(2, 100), "b1"]) { Stored = "b1" },
        new("stream-rate-unsharded", 429, Verdict.Throttled, Fill(2, 100))
        {
            Stored = "a1", IsInDoubt = true, IsAboveRate = true,
        },
        new("stream-limit", 429, Verdict.StreamLimit, "a2", "b1") { Before = ["a1"], Stored = "a1 a2", Refused = "b1" },
        new("stream-limit-hidden", 204, Verdict.Accepted, "b1", "a2") { Before = ["a1"], Stored = "a1 a2" },
        new("no-tenant", 401, Verdict.Misconfigured, "a1") { Tenant = "" },
        new("tenant-character", 400, Verdict.Refused, "a1") { Tenant = "a/b" },
        new("tenant-length", 400, Verdict.Refused, "a1") { Tenant = new string('t', 151) },
        new("tenant-dots", 400, Verdict.Refused, "a1") { Tenant = ".." },
        new("two-tenants", 400, Verdict.Refused, "a1") { Tenant = "a|b" },
    ];

    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();

    public static TheoryData<string> Names => [.. Cases.Select(one => one.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Weir_understands_the_imitation(string name)
    {
        var one = Cases.Single(one => one.Name == name);
        var stored = new List<string>();

        var answer = Imitate(one, stored);

        one.AssertConclusions(LokiCase.Encode(one.Lines, _now), answer);
        one.AssertStored(stored);
    }

    [Theory]
    [Needs(Need.Loki)]
    [MemberData(nameof(Names))]
    public async Task Weir_understands_Loki_and_the_imitation_has_its_words(string name)
    {
        var one = Cases.Single(one => one.Name == name);
        var push = LokiCase.Encode(one.Lines, _now);
        if (one.Before.Length > 0)
            Assert.Equal(204, (await loki.PushAsync(LokiCase.Encode(one.Before, _now).Body.ToArray(), name)).Status);

        var answer = await loki.PushAsync(push.Body.ToArray(), one.Tenant);

        one.AssertConclusions(push, answer);
        var (imitated, real) = (Normalize(Imitate(one, []).Detail), Normalize(answer.Detail));
        Assert.True(imitated == real, $"the imitation: {imitated}\nLoki: {real}");
        if (one.Tenant == name) one.AssertStored(await loki.QueryAsync(name));
    }

    [Theory]
    [InlineData(LabelSettings.Default)]
    [InlineData(LabelSettings.ServiceFromJob)]
    [InlineData(LabelSettings.NoService)]
    [InlineData(LabelSettings.TimeShards)]
    public async Task An_audit_finds_exactly_the_lost_lines_of_the_imitation(LabelSettings settings)
    {
        var streams = new LabelCase(settings, _now);
        using var imitation = streams.Imitate();

        await streams.AssertAuditsAsync(imitation);
    }

    [Theory]
    [Needs(Need.Loki)]
    [InlineData(LabelSettings.Default)]
    [InlineData(LabelSettings.ServiceFromJob)]
    [InlineData(LabelSettings.NoService)]
    [InlineData(LabelSettings.TimeShards)]
    public async Task Loki_changes_labels_as_the_imitation_does_and_an_audit_allows_for_that(LabelSettings settings)
    {
        var streams = new LabelCase(settings, _now);
        await loki.SetLimitsAsync(streams.Tenant, streams.Limits);
        var url = new Uri((await loki.ConnectAsync()).BaseAddress!, "loki/api/v1/query_range");
        using var real = new LokiQueryClient(new() { Url = url }, new(), TimeProvider.System);
        using var imitation = streams.Imitate();

        Assert.Equal(204, (await loki.PushAsync(streams.Encode(), streams.Tenant)).Status);

        Assert.Equal(await streams.ListShownAsync(imitation), await streams.ListShownAsync(real));
        await streams.AssertAuditsAsync(real);
    }

    [Fact]
    [Needs(Need.Loki)]
    public async Task Too_few_ingesters_are_an_outage_and_a_wrong_path_is_a_misconfiguration()
    {
        using var degraded = new RealLoki { ReplicationFactor = 3 };
        var body = LokiCase.Encode(["a1"], _now).Body.ToArray();

        var outage = await degraded.PushAsync(body, "t");
        var notFound = await degraded.PushAsync(body, "t", "loki/api/v1/pull");

        Assert.Equal((500, Verdict.Failed), (outage.Status, Decide(outage)));
        Assert.False(AnswerTable.MayBeCausedByData(outage), outage.Detail);
        Assert.Equal((404, Verdict.Misconfigured), (notFound.Status, Decide(notFound)));
    }

    [Fact]
    public Task The_imitation_hides_the_error_of_a_shard()
    {
        var time = new ManualTime();
        var rules = new LokiRules(time) { ShardRate = 1000 };
        var stored = new List<string>();
        return AssertShardingHidesAnErrorAsync(
            body => Task.FromResult(rules.Take(ScriptedPushClient.Decode(body, "t"), 0, one => stored.Add(one.Line))),
            () => Task.Run(() => time.Advance(TimeSpan.FromMilliseconds(500))),
            part => Task.FromResult(stored.Where(line => line.Contains(part))));
    }

    [Fact]
    [Needs(Need.Loki)]
    public Task Loki_hides_the_error_of_a_shard() => AssertShardingHidesAnErrorAsync(
        body => loki.PushAsync(body, "sharding"), () => Task.Delay(500),
        part => loki.QueryAsync("sharding", part));

    [Fact]
    public Task The_imitation_hides_old_lines_until_a_flush()
    {
        var rules = new LokiRules(TimeProvider.System);
        var stored = new List<ReceivedEntry>();
        return AssertOldLinesAreHiddenAsync(
            body => Task.FromResult(rules.Take(ScriptedPushClient.Decode(body, "t"), 0, stored.Add)),
            () => Task.Run(rules.Flush),
            () => Task.FromResult(stored.Where(rules.IsVisible).Select(entry => entry.Line)));
    }

    [Fact]
    [Needs(Need.Loki)]
    public async Task Loki_hides_old_lines_until_a_flush()
    {
        using var own = new RealLoki(); // a flush affects all tenants
        await own.ConnectAsync();

        await AssertOldLinesAreHiddenAsync(body => own.PushAsync(body, "t"), own.FlushAsync, () => own.QueryAsync("t"));
    }

    private static async Task AssertOldLinesAreHiddenAsync(
        Func<byte[], Task<PushAnswer>> push, Func<Task> flush, Func<Task<IEnumerable<string>>> query)
    {
        var now = TimeProvider.System.GetUtcNow();
        CaseLine[] lines =
        [
            "a1", new("b1") { Age = TimeSpan.FromMinutes(159) }, new("c1") { Age = TimeSpan.FromMinutes(162) },
            new("d1") { Age = TimeSpan.FromDays(3) },
        ];
        var shown = lines.Where(line => !LokiVisibility.MayBeHidden(UnixNanoseconds.Of(now - line.Age), now, now));

        Assert.Equal(204, (await push(LokiCase.Encode(lines, now).Body.ToArray())).Status);
        Assert.Equal(shown.Select(line => line.Id), (await query()).Order(StringComparer.Ordinal));
        await flush();

        using var deadline = new CancellationTokenSource(Signals.Patience);
        while ((await query()).Count() < lines.Length)
        {
            Assert.False(deadline.IsCancellationRequested, "the flushed lines are still hidden");
            await Task.Delay(100);
        }
    }

    /// <summary>Fresh lines create a few shards. A larger push of late lines also gets new shards, which accept their
    /// part. Loki takes turns at which shard is the last, so this can take several streams.</summary>
    private async Task AssertShardingHidesAnErrorAsync(
        Func<byte[], Task<PushAnswer>> push, Func<Task> pause, Func<string, Task<IEnumerable<string>>> query)
    {
        const string Apps = "abcdef";
        Task<PushAnswer> SendAsync(string prefix, int count, TimeSpan age) => push(LokiCase.Encode(
            [.. Enumerable.Range(0, count).Select(i => new CaseLine($"{prefix}.{i}") { Bytes = 200, Age = age })],
            _now).Body.ToArray());
        for (var turn = 0; turn < 10; turn++)
        {
            foreach (var app in Apps) await SendAsync($"{app}{turn}", 2, TimeSpan.Zero);
            await pause();
        }

        foreach (var (index, app) in Apps.Index())
        {
            var count = 30 + 5 * index;
            if ((await SendAsync($"{app}-late", count, Behind.Age)).Status != 204) continue;
            Assert.InRange((await query($"{app}-late")).Count(), 1, count - 1);
            return;
        }

        Assert.Fail("no push with rejected lines got a 204");
    }

    private static Verdict Decide(PushAnswer answer) =>
        LokiAnswers.Decide(answer, retryOnRateLimit: true).Verdict;

    private static LokiCase Invalid(
        string name, string stored, string refused, string confirmed, params CaseLine[] lines) =>
        new(name, 400, Verdict.Invalid, lines)
        {
            Stored = stored, Refused = refused, Confirmed = confirmed, IsWhole = true,
        };

    private static CaseLine[] Labelled(string labels) =>
        [new("a1") { Labels = labels }, new("a2") { Labels = labels }];

    private static CaseLine[] Fill(int lines, int bytes) =>
        [.. Enumerable.Range(1, lines).Select(number => new CaseLine($"a{number}") { Bytes = bytes })];

    /// <summary>Loki lists groups of errors in random order, reads its own clock and adds metadata to a request.
    /// 3.6 and 3.7 word blocked streams and invalid names differently.</summary>
    private static string Normalize(string text) => string.Join("; ",
        GroupEnd().Split(Variable().Replace(text, "…").TrimEnd('\n')).Order(StringComparer.Ordinal));

    [GeneratedRegex(@"; (?=\d+ errors like: )")]
    private static partial Regex GroupEnd();

    [GeneratedRegex(@"(?<=too old: \S+ oldest acceptable timestamp is: )[\dTZ:-]+|(?<=than max \()\d+"
        + "|(?<=blocked for user ).*(?= until)|(?<=invalid name .)_+|label name is empty|.* in empty name"
        + @"|(?<=parse labels: 1:)\d+")]
    private static partial Regex Variable();

    private PushAnswer Imitate(LokiCase one, List<string> stored)
    {
        var rules = one.CreateRules();
        PushAnswer Push(CaseLine[] lines)
        {
            var push = LokiCase.Encode(lines, _now);
            return rules.Take(ScriptedPushClient.Decode(push.Body.Span, one.Tenant), push.Facts.UncompressedLength,
                entry => stored.Add(entry.Line), push.Body.Length);
        }

        if (one.Before.Length > 0) Assert.Equal(204, Push(one.Before).Status);
        return Push(one.Lines);
    }
}
