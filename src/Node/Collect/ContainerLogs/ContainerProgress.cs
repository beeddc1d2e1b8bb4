using Weir.Node.Collect.Sources;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>The status of one container's tail in the admin API.</summary>
/// <param name="Position">The timestamp of the last line that was read, or null if none was read.</param>
/// <param name="State">waiting, following, reconnecting or ended.</param>
/// <param name="LastError">The last error, or "" if there was none since the last line.</param>
public sealed record TailStatus(
    string Id, string Name, string Stdout, string Stderr, DateTimeOffset? Position, string State, string LastError);

/// <summary>The shared state of one container's tail: its position, labels and current problem.</summary>
/// <remarks>The tail's loop writes it, except for the labels, which the component sets. Any thread may read
/// it.</remarks>
/// <param name="changed">Called when <see cref="Problem"/> has changed.</param>
internal sealed class ContainerProgress(string id, string name, TailLabels labels, TimeProvider time, Action changed)
{
    /// <summary>How long a log must keep failing before that is reported. Short failures are routine when a container
    /// starts or is removed, or a server restarts.</summary>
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

    /// <summary>The labels for the lines that are read from now on.</summary>
    public TailLabels Labels
    {
        get => _labels;
        set => _labels = value;
    }

    /// <summary>One of waiting, following, reconnecting and ended.</summary>
    public string State
    {
        get => _state;
        set => _state = value;
    }

    /// <summary>The last error, or "" if there was none since the last line.</summary>
    public string LastError
    {
        get => _lastError;
        set => _lastError = value;
    }

    public RunMachine Runs { get; } = new();

    /// <summary>Whether the tail is waiting for the pipeline to accept a batch.</summary>
    public bool IsSending
    {
        get => _isSending;
        set => _isSending = value;
    }

    /// <summary>Whether the reader has requested a replacement connection to the log, and has not caught up
    /// yet.</summary>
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

    /// <summary>False if the relabel rules drop both stdout and stderr. Unread lines are then not a loss.</summary>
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

    /// <summary>Why the log cannot be read, or null if there is no problem.</summary>
    public Fault? Problem => _problem;

    /// <summary>Records that the log could not be opened or read.</summary>
    /// <param name="isPermanent">Whether to report the problem at once, because a retry will not help or the request
    /// has hung.</param>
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

    /// <summary>Records that lines up to this timestamp were sent to the pipeline, and clears the last error.</summary>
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
