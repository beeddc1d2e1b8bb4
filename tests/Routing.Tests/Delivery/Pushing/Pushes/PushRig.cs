using System.Globalization;
using System.Text;
using Google.Protobuf;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Routing.Tests.Delivery.Pushing.Pushes;

/// <summary>A backend with one request for each stream and fragment, and what a push needs besides. No clock, no lane.
/// A line is its stream's letter and a number, such as <c>a3</c>.</summary>
internal sealed class PushRig : IBackend, IEndpointLink, ILookup
{
    public static readonly PushAnswer NotSent = new(PushOutcome.NotSent, 0, default, "refused");
    public static readonly PushAnswer Lost = new(PushOutcome.Unknown, 0, default, "reset");
    public static readonly SnappyEncoders Encoders = new();

    public EndpointSettings Endpoint { get; init; } = DeliveryFixture.Endpoint(new ScriptedPushClient());

    public PushContext Context => field ??= new PushContext
    {
        Lane = new LaneKey(DeliveryFixture.Id, "a", "", 0), Endpoint = Endpoint, Backend = this, Link = this,
        Decode = Decode, Random = new Random(1),
    };

    public ServerErrorRule ServerErrors { get; init; } = ServerErrorRule.Search;

    public ILookup Lookup => this;

    public bool IsLate { get; init; }

    public bool IsOn { get; init; }

    public TimeSpan SettleTime => TimeSpan.FromSeconds(1);

    public bool IsResponsive { get; set; } = true;

    public int BytesMax { get; init; } = int.MaxValue;

    public int ParallelMax => 3;

    /// <summary>Requests of an earlier revision are stale.</summary>
    public int Revision { get; set; }

    public static PushAnswer Answer(string word) => word switch
    {
        "refused" => NotSent,
        "lost" => Lost,
        "html" => ScriptedPushClient.Status(400, "<html>Bad request"),
        _ => ScriptedPushClient.Status(int.Parse(word, CultureInfo.InvariantCulture)),
    };

    /// <param name="timeOf">By default, the number of a line is its timestamp.</param>
    public static Fragment CreateFragment(string lines, Func<string, long>? timeOf = null)
    {
        var request = new List<byte>();
        foreach (var line in lines.Split(' '))
        {
            var time = timeOf?.Invoke(line) ?? long.Parse(line[1..], CultureInfo.InvariantCulture);
            var stamp = new Google.Protobuf.WellKnownTypes.Timestamp
            {
                Seconds = time / 1_000_000_000, Nanos = (int)(time % 1_000_000_000),
            };
            byte[] entry = [.. Field(1, stamp.ToByteArray()), .. Field(2, Encoding.UTF8.GetBytes(line))];
            var labels = Encoding.UTF8.GetBytes($"{{app=\"{line[0]}\"}}");
            request.AddRange(Field(1, [.. Field(1, labels), .. Field(2, entry)]));
        }

        var bytes = request.ToArray();
        return new Fragment(default, [], PushBody.FactsOf(bytes), Encoders.CompressToArray(bytes));

        static byte[] Field(int number, byte[] content) =>
            [(byte)((number << 3) | 2), (byte)content.Length, .. content];
    }

    public static PushEntries Decode(IReadOnlyList<Fragment> fragments) =>
        PushEntries.Read(FragmentKind.LokiPush, fragments, Encoders)!;

    public static string[] ReadLines(PushBody body) =>
    [
        .. ScriptedPushClient.Decode([.. body.Pieces.SelectMany(piece => piece.ToArray())], "")
            .Select(entry => entry.Line),
    ];

    public static string[] ReadLines(params Fragment[] fragments) => ReadLines(PushBody.Join(fragments, false));

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt) =>
    [
        .. from entries in fragments.Select(fragment => Decode([fragment]))
           from stream in entries.ByStream(entries.All)
           select new Request(entries.Cut(stream), entries[stream[0]].Stream[6], Revision, IsLate),
    ];

    public bool IsStale(PushRequest request) => ((Request)request).Revision < Revision;

    public Decision Decide(in PushAnswer answer) => LokiAnswers.Decide(answer, retryOnRateLimit: true);

    // The tests play the driver, and do all I/O themselves.
    public ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel) =>
        throw new NotSupportedException();

    public ValueTask<Lookup> FindAsync(PushBody body, bool hasFailed, CancellationToken cancel) =>
        throw new NotSupportedException();

    public ValueTask<int[]?> FindMissingAsync(PushBody body, CancellationToken cancel) =>
        throw new NotSupportedException();

    public void TurnOff(in Lookup lookup) => throw new NotSupportedException();

    private sealed class Request(Fragment fragment, int stream, int revision, bool isLate) : PushRequest([fragment])
    {
        public int Revision => revision;

        public override bool IsRepeatHarmful => isLate;

        public override IEnumerable<int> OrderKeys => [stream];
    }
}
