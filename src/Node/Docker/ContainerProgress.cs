using Weir.Protocol.Time;

namespace Weir.Node.Docker;

/// <summary>How far the log of one container is read, and with which labels.</summary>
/// <remarks>Written by the loop of its tail, the labels by the component; read from any thread.</remarks>
internal sealed class ContainerProgress(string id, string name, TailLabels labels)
{
    private volatile TailLabels _labels = labels;
    private volatile string _state = "waiting";
    private volatile string _lastError = "";
    private long _position;

    public string Id => id;

    public string Name => name;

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

    public TailStatus Status
    {
        get
        {
            var (labels, position) = (_labels, Volatile.Read(ref _position));
            return new TailStatus(id, name, labels.Stdout?.ToString() ?? "", labels.Stderr?.ToString() ?? "",
                position == 0 ? null : UnixNanoseconds.ToTime(position), _state, _lastError);
        }
    }

    /// <summary>Lines were handed on up to there.</summary>
    public void MoveTo(long position)
    {
        Volatile.Write(ref _position, position);
        _lastError = "";
    }
}
