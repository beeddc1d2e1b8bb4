using Weir.Node.Sources;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.ContainerLogs;

/// <summary>What the admin endpoint shows of one container.</summary>
/// <param name="Position">The timestamp of the last line that was read; null: none was.</param>
/// <param name="State">waiting, following, reconnecting or ended.</param>
/// <param name="LastError">"": none since the last line.</param>
public sealed record TailStatus(
    string Id, string Name, string Stdout, string Stderr, DateTimeOffset? Position, string State, string LastError);

/// <summary>How far the log of one container is read, and with which labels.</summary>
/// <remarks>Written by the loop of its tail, the labels by the component; read from any thread.</remarks>
/// <param name="changed">Called when <see cref="Problem"/> has changed.</param>
internal sealed class ContainerProgress(string id, string name, TailLabels labels, TimeProvider time, Action changed)
{
    /// <summary>Failures for less time are routine: a container starts or is removed, or a server restarts.</summary>
    private static readonly TimeSpan FailingTimeMax = TimeSpan.FromSeconds(30);

    private volatile Fault? _problem;
    private long? _failingSince;
    private volatile TailLabels _labels = labels;
    private volatile string _state = "waiting";
    private volatile string _lastError = "";
    private long _position;
    private volatile bool _isSending;
    private volatile bool _isReplacing;
    private volatile bool _isPolling;

    public string Id => id;

    public string Name => name;

    public TimestampBacklog Backlog { get; } = new(time);

    /// <summary>For lines that are read from now on.</summary>
    public TailLabels Labels
    {
        get => _labels;
        set => _labels = value;
    }

    /// <summary>As in <see cref="TailStatus"/>.</summary>
    public string State
    {
        get => _state;
        set => _state = value;
    }

    /// <summary>"": none since the last line.</summary>
    public string LastError
    {
        get => _lastError;
        set => _lastError = value;
    }

    public RunMachine Runs { get; } = new();

    /// <summary>The output waits for its pipeline.</summary>
    public bool IsSending
    {
        get => _isSending;
        set => _isSending = value;
    }

    /// <summary>The reader has asked for a second connection, and has not caught up since.</summary>
    public bool IsReplacing
    {
        get => _isReplacing;
        set => _isReplacing = value;
    }

    public bool IsBusy => IsSending || IsReplacing;

    /// <inheritdoc cref="ReaderState.Polling"/>
    public bool IsPolling
    {
        get => _isPolling;
        set => _isPolling = value;
    }

    /// <summary>False if the rules drop both streams. Nothing can be lost then.</summary>
    public bool IsWanted => (_labels.Stdout ?? _labels.Stderr) is not null;

    public TailStatus Status
    {
        get
        {
            var (labels, position) = (_labels, Volatile.Read(ref _position));
            return new TailStatus(id, name, labels.Stdout?.ToString() ?? "", labels.Stderr?.ToString() ?? "",
                position == 0 ? null : UnixNanoseconds.ToTime(position), _state, _lastError);
        }
    }

    /// <summary>Null while the log is read.</summary>
    public Fault? Problem => _problem;

    /// <summary>The log could not be opened or read.</summary>
    /// <param name="isPermanent">A retry will not help, or the request has hung, so it is a problem at once.</param>
    public void NoteFailure(Fault fault, bool isPermanent)
    {
        if (time.GetElapsedTime(_failingSince ??= time.GetTimestamp()) >= FailingTimeMax || isPermanent)
            SetProblem(fault);
    }

    public void NoteSuccess()
    {
        ClearProblem();
        Backlog.NoteContact();
    }

    public void ClearProblem()
    {
        _failingSince = null;
        SetProblem(null);
    }

    /// <summary>Lines were handed on up to there.</summary>
    public void MoveTo(long position)
    {
        Volatile.Write(ref _position, position);
        _lastError = "";
    }

    private void SetProblem(Fault? problem)
    {
        if (problem == _problem) return;
        _problem = problem;
        changed();
    }
}
