using Weir.Node.OperatingSystem.Sockets;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>Queues datagrams between the socket and the pipeline. One buffer is filled while the other is
/// processed.</summary>
/// <remarks>When the queue is full, it rejects datagrams so that they can be counted. If the socket were left unread
/// instead, the kernel would drop them silently. The consumer pauses between reads, as the reader of a connection does,
/// to collect larger batches.</remarks>
internal sealed class DatagramQueue(TimeProvider time)
{
    /// <summary>Capacity of each of the two buffers.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    /// <summary>The consumer's pause between two reads ends early when this many bytes are queued, which leaves room
    /// for a burst.</summary>
    private const int BusyBytes = 128 * 1024;

    private readonly ReadTick _tick = ReadTick.For(time);
    private readonly ReadPace _pace = new(ReadTick.For(time), BusyBytes);
    private readonly Lock _gate = new();
    private readonly Signal _came = new();
    private Datagrams _filling = new();
    private Datagrams _emptying = new();
    private long _added;
    private int _wakeBytes = int.MaxValue; // the waiting consumer is woken when this many bytes are queued

    public UnreadData? Measure(string address)
    {
        lock (_gate)
        {
            var unread = _filling.Count + _emptying.Count - _emptying.Sent;
            return unread == 0 ? null : new UnreadData(address, _added - unread, unread, UnreadUnit.Entries);
        }
    }

    /// <param name="arrival">Unix nanoseconds.</param>
    /// <returns>False if the queue is full.</returns>
    public bool TryAdd(ReadOnlySpan<byte> datagram, SenderAddress sender, long arrival)
    {
        lock (_gate)
        {
            if (_filling.Used + datagram.Length > BytesMax) return false;
            _filling.Add(datagram, sender, arrival);
            _added++;
            if (_filling.Used < _wakeBytes) return true;
            _wakeBytes = int.MaxValue;
        }

        _came.Set();
        return true;
    }

    /// <summary>Waits for a datagram or for the end of a pause, and returns all queued datagrams.</summary>
    /// <param name="longest">Limits the wait; may be infinite.</param>
    /// <returns>Valid until the next call. May be empty.</returns>
    public async ValueTask<Datagrams> TakeAsync(TimeSpan longest, CancellationToken cancel)
    {
        var pause = _pace.ChoosePause();
        if (pause > TimeSpan.Zero) _tick.Schedule(_came, pause);
        lock (_gate)
        {
            _wakeBytes = pause > TimeSpan.Zero ? BusyBytes : 0;
            if (_filling.Count > 0 && _filling.Used >= _wakeBytes) _came.Set();
        }

        await _came.WaitAsync(longest, time, cancel);
        var datagrams = Swap();
        _pace.NoteRead(datagrams.Used);
        return datagrams;
    }

    /// <summary>Returns all queued datagrams. The result is valid until the next call.</summary>
    public Datagrams Swap()
    {
        lock (_gate)
        {
            _wakeBytes = int.MaxValue;
            _emptying.Clear();
            (_filling, _emptying) = (_emptying, _filling);
            return _emptying;
        }
    }
}

/// <summary>Datagrams stored consecutively in one buffer.</summary>
internal sealed class Datagrams
{
    private const int BytesMin = 64 * 1024;

    private readonly List<(int End, SenderAddress Sender, long Arrival)> _ends = [];
    private byte[] _bytes = [];

    public int Used { get; private set; }

    public int Count => _ends.Count;

    /// <summary>The number of datagrams that the pipeline has accepted.</summary>
    public int Sent { get; set; }

    public ReadOnlyMemory<byte> this[int index]
    {
        get
        {
            var start = index == 0 ? 0 : _ends[index - 1].End;
            return _bytes.AsMemory(start, _ends[index].End - start);
        }
    }

    public SenderAddress SenderOf(int index) => _ends[index].Sender;

    /// <returns>Unix nanoseconds.</returns>
    public long GetArrival(int index) => _ends[index].Arrival;

    public void Add(ReadOnlySpan<byte> datagram, SenderAddress sender, long arrival)
    {
        if (_bytes.Length - Used < datagram.Length)
            Array.Resize(ref _bytes, Math.Max(Math.Max(_bytes.Length * 2, BytesMin), Used + datagram.Length));
        datagram.CopyTo(_bytes.AsSpan(Used));
        Used += datagram.Length;
        _ends.Add((Used, sender, arrival));
    }

    public void Clear()
    {
        Used = Sent = 0;
        _ends.Clear();
    }
}
