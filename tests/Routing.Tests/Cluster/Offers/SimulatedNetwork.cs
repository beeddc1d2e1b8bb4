using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>Calls between the nodes of a simulation. Messages travel as bytes, in order, and take time. Across a cut
/// they wait until it has healed, as with TCP.</summary>
internal sealed class SimulatedNetwork(OfferFleet fleet, Random random)
{
    private readonly Dictionary<(string From, string To), DateTimeOffset> _cuts = [];
    private readonly List<(string Caller, string Writer, Action Reset)> _open = [];
    private readonly Dictionary<string, DateTimeOffset> _busyUntil = [];
    private int _begun;

    public TimeSpan LatencyMax { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Added to the random latency, each way.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Bytes a second that a node can send. All its calls share one unlimited queue.</summary>
    public Dictionary<string, int> Bandwidths { get; } = [];

    /// <summary>False: uploads run as between nodes of which one is older.</summary>
    public bool HasReceipts { get; set; } = true;

    /// <summary>Every message that a writer has sent to a host.</summary>
    public List<(string Host, WriterMessage Said)>? Transcript { get; set; }

    /// <summary>Loses a message of a writer, and the call with it.</summary>
    public Func<WriterMessage, bool> Loses { get; set; } = _ => false;

    /// <summary>Replaces a message of a writer.</summary>
    public Func<WriterMessage, WriterMessage> Rewrite { get; set; } = message => message;

    /// <summary>How many have been begun, and how many of them a caller has not ended.</summary>
    public (int Begun, int Open) CallCount => (_begun, _open.Count);

    /// <summary>One way only.</summary>
    public void Cut(string from, string to, TimeSpan length) => _cuts[(from, to)] = fleet.Time.GetUtcNow() + length;

    public bool IsCut(string from, string to) => _cuts.GetValueOrDefault((from, to)) > fleet.Time.GetUtcNow();

    /// <summary>Both sides of each call of the node see it break.</summary>
    public void Reset(string node)
    {
        foreach (var call in _open.FindAll(one => one.Caller == node || one.Writer == node)) call.Reset();
    }

    public IWriterCalls CallsOf(Caller caller) => new Calls(this, caller);

    public ICall<HostMessage, WriterMessage> Open(Caller caller, string address)
    {
        var name = address == OfferFleet.Balancer ? fleet.Writers[random.Next(fleet.Writers.Count)].Id : address;
        // Whoever reaches the balancer reaches every writer through it.
        var via = address == OfferFleet.Balancer ? address : caller.Id;
        var up = new Pipe<HostMessage>(this, via, name, HostMessage.Parser);
        var down = new Pipe<WriterMessage>(this, name, via, WriterMessage.Parser);
        var broken = new CancellationTokenSource();
        var writer = fleet.Writers.Single(one => one.Id == name);
        var process = writer.Process;
        (string, string, Action) call = default;
        void End()
        {
            _open.Remove(call);
            var due = up.Close();
            _ = process.Run(async () =>
            {
                await Task.Delay(Until(due), fleet.Time);
                broken.Cancel();
            });
        }

        void Reset()
        {
            down.Close();
            End();
        }

        _begun++;
        _open.Add(call = (caller.Id, name, Reset));
        if (!writer.IsAlive) Reset();
        else writer.Serve(new Side<WriterMessage, HostMessage>(Send, up, () => down.Close()), caller, broken.Token);
        return new Side<HostMessage, WriterMessage>(up.Add, down, End);

        void Send(WriterMessage message)
        {
            message.GivesReceipts &= HasReceipts;
            if (Loses(message)) Reset();
            Transcript?.Add((caller.Id, message.Clone()));
            down.Add(Rewrite(message));
        }
    }

    private TimeSpan Until(DateTimeOffset due) => TimeSpan.FromTicks(Math.Max((due - fleet.Time.GetUtcNow()).Ticks, 0));

    private DateTimeOffset DueFor(string from, string to, int bytes)
    {
        var now = fleet.Time.GetUtcNow();
        if (Bandwidths.TryGetValue(from, out var bandwidth))
        {
            const int framingBytes = 43; // of gRPC, HTTP/2 and TLS
            var busy = _busyUntil.GetValueOrDefault(from);
            now = _busyUntil[from] =
                (busy > now ? busy : now).AddMilliseconds(Math.Ceiling((bytes + framingBytes) * 1000.0 / bandwidth));
        }

        var open = _cuts.GetValueOrDefault((from, to));
        return (open > now ? open : now) + Latency + TimeSpan.FromMilliseconds(
            random.Next((int)LatencyMax.TotalMilliseconds + 1));
    }

    private TimeProvider Time => fleet.Time;

    private sealed class Calls(SimulatedNetwork network, Caller caller) : IWriterCalls
    {
        public Uplink Uplink { get; } = new(network.Time);

        public ICall<HostMessage, WriterMessage> Offer(string address) => network.Open(caller, address);

        public ICall<LinkMessage, LinkMessage> Attend(string address) => throw new NotSupportedException();

        public async Task ForwardAsync(Func<Task<IOfferAttempt>> readSpoolAsync)
        {
            while (true)
            {
                var attempt = await readSpoolAsync();
                await attempt.OfferAsync();
                await attempt.UploadAsync();
                await attempt.AwaitOutcomeAsync();
                attempt.Acknowledge();
            }
        }
    }

    private sealed class Pipe<T>(SimulatedNetwork network, string from, string to, MessageParser<T> parser)
        where T : IMessage<T>
    {
        private readonly Queue<(byte[]? Bytes, DateTimeOffset Due)> _onTheWay = new(); // null: the end
        private readonly Signal _more = new();

        public void Add(T message) => Add(message.ToByteArray());

        /// <returns>When the other side learns of it.</returns>
        public DateTimeOffset Close() => Add(bytes: null);

        public async ValueTask<T> TakeAsync(CancellationToken cancel)
        {
            while (true)
            {
                var wait = _onTheWay.TryPeek(out var next) ? network.Until(next.Due) : Timeout.InfiniteTimeSpan;
                if (wait != TimeSpan.Zero) await _more.WaitAsync(wait, network.Time, cancel);
                else if (next.Bytes is null) throw new CallException("the connection broke");
                else return parser.ParseFrom(_onTheWay.Dequeue().Bytes);
            }
        }

        private DateTimeOffset Add(byte[]? bytes)
        {
            var due = network.DueFor(from, to, bytes?.Length ?? 0);
            _onTheWay.Enqueue((bytes, due));
            _more.Set();
            return due;
        }
    }

    private sealed class Side<TSent, TReceived>(Action<TSent> send, Pipe<TReceived> received, Action end)
        : ICall<TSent, TReceived>
        where TReceived : IMessage<TReceived>
    {
        public ValueTask SendAsync(TSent message, CancellationToken cancel)
        {
            cancel.ThrowIfCancellationRequested();
            send(message);
            return ValueTask.CompletedTask;
        }

        public ValueTask<TReceived> ReceiveAsync(CancellationToken cancel) => received.TakeAsync(cancel);

        public void Dispose() => end();
    }
}
