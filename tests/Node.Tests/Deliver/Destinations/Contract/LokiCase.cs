using System.Text;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations.Contract;

/// <summary>A line whose id begins with the value of its stream's label <c>app</c>.</summary>
internal sealed record CaseLine(string Id)
{
    public int Bytes { get; init; }

    public TimeSpan Age { get; init; }

    /// <summary>Those after <c>app</c>, as in <c>, b="c"</c>.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Lines of a stream with different numbers are in different elements of the push.</summary>
    public int Element { get; init; }

    public string? MetadataName { get; init; }

    public static implicit operator CaseLine(string id) => new(id);
}

/// <summary>A push, Loki's answer to it, and what Weir must conclude. Lines are given by their ids.</summary>
/// <param name="Name">Also its tenant, unless <see cref="Tenant"/> is set.</param>
internal sealed record LokiCase(string Name, int Status, Verdict Verdict, params CaseLine[] Lines)
{
    public const int RequestBytesMax = RealLoki.RequestBytesMax;
    public const int CompressedBytesMax = RealLoki.CompressedBytesMax;
    public const int DecompressedBytesMax = RealLoki.DecompressedBytesMax;

    private static readonly SnappyEncoders Encoders = new();

    public string Tenant { get; init; } = Name;

    /// <summary>An earlier push, which is accepted.</summary>
    public CaseLine[] Before { get; init; } = [];

    /// <summary>What Loki has in the end.</summary>
    public string Stored { get; init; } = "";

    /// <summary>What Weir reads from the text as refused.</summary>
    public string Refused { get; init; } = "";

    /// <summary>What Weir reads from the text as stored.</summary>
    public string Confirmed { get; init; } = "";

    /// <summary>The text names every invalid line.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Weir must ask what is stored before it sends the push again.</summary>
    public bool IsInDoubt { get; init; }

    public bool IsAboveRate { get; init; }

    /// <summary>Loki's defaults, and the limits of <see cref="RealLoki"/>.</summary>
    public LokiRules CreateRules() => new(TimeProvider.System)
    {
        ChecksTenant = true, LineBytesMax = 200, LabelsMax = (3, 20, 30),
        RequestBytesMax = RequestBytesMax, BodyBytesMax = (CompressedBytesMax, DecompressedBytesMax),
        Window = (TimeSpan.FromDays(7), TimeSpan.FromMinutes(10)),
        IsBlocked = stream => stream == "{app=\"z\"}",
        Limit = Name switch { "above-rate" => (104, 209), "above-burst" => (1 << 20, 209), _ => null },
        ShardsStreams = Name != "stream-rate-unsharded",
        StreamLimit = Name.StartsWith("stream-rate", StringComparison.Ordinal) ? (1, 150) : null,
        StreamsMax = Name.StartsWith("stream-limit", StringComparison.Ordinal) ? 1 : int.MaxValue,
    };

    /// <summary>The lines of a stream must be adjacent.</summary>
    public static Fragment Encode(CaseLine[] lines, DateTimeOffset now)
    {
        var request = new List<byte>();
        var scratch = new byte[1024];
        var place = 0;
        foreach (var stream in lines.GroupBy(line => (Name: $"{{app=\"{line.Id[0]}\"{line.Labels}}}", line.Element)))
        {
            var entries = new List<byte>();
            foreach (var line in stream)
            {
                var timestamp = ((now - line.Age).ToUnixTimeSeconds() * 1_000_000_000) + place++;
                var metadata = line.MetadataName is { } name ? PushRequestWriter.MetadataOf(name, "x") : [];
                var text = Encoding.UTF8.GetBytes(line.Id.PadRight(line.Bytes));
                entries.AddRange(scratch.AsSpan(0, PushRequestWriter.WriteEntry(scratch, timestamp, text, metadata)));
            }

            var labels = Encoding.UTF8.GetBytes(stream.Key.Name);
            request.AddRange(scratch.AsSpan(0, PushRequestWriter.WriteStreamHeader(scratch, labels, entries.Count)));
            request.AddRange(entries);
        }

        var bytes = request.ToArray();
        return new(default, [], RequestParts.FactsOf(FragmentKind.LokiPush, bytes), Encoders.CompressToArray(bytes));
    }

    /// <summary>Feeds the answer to Weir's classifier.</summary>
    public void AssertConclusions(Fragment push, PushAnswer answer)
    {
        var verdict = LokiAnswers.Decide(answer, retryOnRateLimit: true).Verdict;
        Assert.True((Status, Verdict) == (answer.Status, verdict), $"{answer.Status}, {verdict}: {answer.Detail}");
        var entries = PushEntries.Read(FragmentKind.LokiPush, [push], Encoders)!;
        var behind = RefusalText.FindBehind(answer.Detail, entries, entries.All, isOneElement: false);
        var named = verdict switch
        {
            Verdict.Invalid when behind is not null =>
                new(behind.Rejected, behind.IsExact ? [.. behind.Stream.Except(behind.Rejected)] : [], false),
            Verdict.Invalid => RefusalText.Find(answer.Detail, entries, entries.All),
            Verdict.StreamLimit => new(RefusalText.FindNewStream(answer.Detail, entries, entries.All), [], false),
            _ => new NamedEntries([], [], IsWhole: false),
        };
        string IdsOf(int[] places) => string.Join(' ', places.Select(place => Lines[place].Id));
        Assert.Equal((Refused, Confirmed, IsWhole), (IdsOf(named.Refused), IdsOf(named.Stored), named.IsWhole));
        Assert.Equal(
            (IsInDoubt, IsAboveRate), (AnswerTable.MayBeStored(answer), AnswerText.IsAboveRate(answer.Detail)));
    }

    public void AssertStored(IEnumerable<string> lines) =>
        Assert.Equal(Stored, string.Join(' ', lines.Select(line => line.TrimEnd()).Order(StringComparer.Ordinal)));
}
