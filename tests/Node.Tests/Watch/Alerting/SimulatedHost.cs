using System.Text;
using Google.Protobuf;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>A node's own wall clock, over the monotonic time of a simulation.</summary>
internal sealed class NodeClock(TimeProvider time) : TimeProvider
{
    public TimeSpan Offset { get; set; }

    public long NowMs => GetUtcNow().ToUnixTimeMilliseconds();

    public override long TimestampFrequency => time.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + Offset;

    public override long GetTimestamp() => time.GetTimestamp();
}

/// <summary>A host's counting and reporting, with its file in memory.</summary>
internal sealed class SimulatedHost : IStateFile
{
    public const string Destination = "loki.write.default";

    private readonly LabelSets _labels = new();
    private readonly TimeProvider _time;
    private LineCounting _counting;
    private byte[] _file = [];
    private DateTimeOffset _startedAt;
    private DateTimeOffset? _silentSince;
    private bool _hasLeft, _isCutOff;

    public SimulatedHost(string name, TimeProvider time)
    {
        _time = time;
        Clock = new NodeClock(time);
        State = new NodeState { Name = name, Alerting = new() };
        Start();
    }

    public NodeClock Clock { get; }

    public NodeState State { get; }

    public CountReporter Reporter { get; private set; }

    public bool IsRunning { get; private set; }

    public bool IsConnected => IsRunning && !_isCutOff;

    /// <summary>How long the writers take to notice a broken link.</summary>
    public TimeSpan NoticedAfter { get; set; }

    /// <summary>Its reports on the way to the evaluator.</summary>
    public List<CountReport> Outbox { get; } = [];

    /// <summary>Sees each report, also one that the link loses.</summary>
    public Action<CountReport>? Sending { get; set; }

    public Member Member => new(
        State.Name, _startedAt,
        _hasLeft ? MemberCondition.Left
            : _time.GetUtcNow() - _silentSince >= NoticedAfter ? MemberCondition.Gone : MemberCondition.Alive,
        default, State);

    public Fault? Fault => null;

    public bool HasFailed => false;

    [System.Diagnostics.CodeAnalysis.MemberNotNull(nameof(_counting), nameof(Reporter))]
    public void Start()
    {
        _counting = new LineCounting(Clock);
        Reporter = new CountReporter(_counting, this, Clock, Send);
        Reporter.ExpectCounters();
        _startedAt = _time.GetUtcNow();
        IsRunning = true;
        State.Alerting?.Evaluator = "";
        if (!_isCutOff) Reconnect();
    }

    public void Stop()
    {
        Report(isLast: true);
        _hasLeft = IsConnected;
        Kill();
    }

    public void Kill()
    {
        IsRunning = false;
        _silentSince ??= _time.GetUtcNow();
    }

    public void CutOff()
    {
        _isCutOff = true;
        _silentSince ??= _time.GetUtcNow();
    }

    public void Reconnect() => (_isCutOff, _hasLeft, _silentSince) = (false, false, null);

    /// <param name="labels">More labels of the stream, as names and values in turns.</param>
    public void Read(IEnumerable<string> lines, string tenant, string app, double ageSeconds, params string[] labels)
    {
        var stream = _labels.With(_labels.With(_labels.Empty, "app", app), "host", State.Name);
        foreach (var label in labels.Chunk(2)) stream = _labels.With(stream, label[0], label[1]);
        var timestamp = UnixNanoseconds.Of(Clock.GetUtcNow().AddSeconds(-ageSeconds));
        foreach (var chunk in lines.Chunk(1000))
        {
            using var batch = new LogBatch(bytes: 4096, entries: chunk.Length);
            foreach (var line in chunk) batch.Add(timestamp, stream, Encoding.UTF8.GetBytes(line), 0);
            _counting.Count(batch, Destination, new int[chunk.Length], [tenant]);
        }
    }

    public void Report(bool isLast = false)
    {
        if (IsRunning && State.Alerting is not null) Reporter.ReportAsync(isLast).GetAwaiter().GetResult();
    }

    public void Follow(string evaluator, CountOrder order)
    {
        if (!IsConnected || State.Alerting is null) return;
        Reporter.Follow(evaluator, order.Clone());
        State.Alerting.Evaluator = evaluator;
    }

    public T Load<T>(MessageParser<T> parser) where T : IMessage<T>, new() => parser.ParseFrom(_file);

    public void Write(byte[] content) => _file = content;

    private ValueTask<bool> Send(string evaluator, NodeMessage message)
    {
        var report = CountReport.Parser.ParseFrom(message.AlertCounts);
        Sending?.Invoke(report);
        if (IsConnected) Outbox.Add(report);
        return ValueTask.FromResult(IsConnected);
    }
}
