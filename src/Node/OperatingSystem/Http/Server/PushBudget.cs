using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Limits the memory of a listener's pushes: the received bodies, their decompressed data, and the lines that
/// wait for the pipeline. A push that is the only one may exceed the limit, up to the room of the heap.</summary>
/// <param name="report">Receives the fault for each push that can never fit.</param>
internal sealed class PushBudget(MemoryAccount account, Action<Fault>? report = null)
{
    /// <summary>A source's part of the budget that all sources share.</summary>
    public PushBudget(IComponentHost host) : this(host.Events.Memory.GetAccount(host.Id), host.ReportLimit)
    {
    }

    /// <summary>A separate budget, for a listener that is not a source.</summary>
    public PushBudget(long bytesMax)
        // doubled, because one account may use only half of the budget
        : this(new MemoryAccount(new SourceMemory { BytesMax = 2 * bytesMax }))
    {
    }

    public long Bytes => account.Bytes;

    /// <summary>Opens the share of one push, which initially holds no memory.</summary>
    /// <param name="sizeMax">The configured limit on the size of a push. A refusal names the memory for it.</param>
    public PushShare Open(long sizeMax = 0) => new(account, sizeMax, report);
}

/// <summary>The memory that one push has reserved from a <see cref="PushBudget"/>. Not thread-safe.</summary>
internal sealed class PushShare(MemoryAccount account, long sizeMax, Action<Fault>? report) : IDisposable
{
    /// <summary>A push of ordinary data needs at most this multiple of its size.</summary>
    private const int UsualGrowthMax = 4;

    /// <summary><see cref="Add"/> reserves 1/16 more than it needs, so that it rarely takes the budget's
    /// lock.</summary>
    private const int BytesPerSpare = 16;

    private readonly MemoryReservation _memory = new(account);
    private long _used;

    /// <summary>The share for a push that needs no memory.</summary>
    public static PushShare None { get; } = new PushBudget(0).Open();

    /// <summary>The most that one push can ever hold.</summary>
    public long BytesMax => account.Budget.Room.BytesMax;

    /// <summary>Grows or shrinks the reservation to this number of bytes.</summary>
    /// <exception cref="PushesBusyException">The memory is in use for now.</exception>
    /// <exception cref="PushTooLargeException">The heap can never hold this much.</exception>
    public void Hold(long bytes)
    {
        Reserve(bytes);
        _used = bytes;
    }

    /// <summary>Grows the reservation by this number of bytes.</summary>
    /// <inheritdoc cref="Hold" path="/exception"/>
    public void Add(long bytes)
    {
        _used += bytes;
        if (_used > _memory.Bytes) Reserve(Math.Max(_used, Math.Min(_used + _used / BytesPerSpare, BytesMax)));
    }

    /// <summary>Reserves memory that the caller is about to allocate, and will <see cref="Add"/> later.</summary>
    /// <inheritdoc cref="Hold" path="/exception"/>
    public void Foresee(long bytes)
    {
        if (_used + bytes > _memory.Bytes) Reserve(_used + bytes);
    }

    /// <summary>Rejects a push that will need more than the heap can ever hold. Reserves nothing.</summary>
    /// <exception cref="PushTooLargeException">The heap can never hold this much.</exception>
    public void Expect(long bytes)
    {
        if (bytes > BytesMax) throw Refuse(bytes);
    }

    /// <summary>Creates the answer to an allocation that has failed although its memory was reserved.</summary>
    public Exception ExplainFailedAllocation() => _used > account.Budget.BytesMax / 2
        ? Refuse(BytesMax) : new PushesBusyException("there is not enough memory for this push at the moment");

    public void Dispose() => _memory.Release();

    private void Reserve(long bytes)
    {
        Expect(bytes);
        var budget = account.Budget;
        var growth = bytes - _memory.Bytes;
        var freeForSources = Math.Max(BytesMax - budget.Room.KeptBytes, Math.Min(budget.BytesMax / 2, BytesMax));
        // A small push passes a large one, so that one sender does not stop the others.
        var isSmall = account.Bytes + growth <= budget.GuaranteedBytes;
        // A little is always in use, such as the push's own connection. A retry would meet that too, for ever.
        var isAlone = budget.Bytes - _memory.Bytes + budget.Room.KeptBytes <= budget.GuaranteedBytes;
        var isRoomFull = growth > 0 && !isSmall && !isAlone && budget.Bytes + growth > freeForSources;
        if (isRoomFull || !_memory.TryResize(bytes))
            throw new PushesBusyException("too many bytes are being pushed at once");
    }

    private PushTooLargeException Refuse(long bytes)
    {
        // The push may have been read only in part, so the memory for its whole size is unknown.
        var needed = Math.Max(2 * bytes, UsualGrowthMax * sizeMax);
        var fault = ListenerFaults.TooLargeForMemory.Create()
            .With("limit", BytesMax).With("memory", HeapRoom.GetMemoryLimitFor(needed));
        report?.Invoke(fault);
        return new PushTooLargeException(fault.Message);
    }
}

/// <summary>There is currently not enough memory for a push, so the sender should retry.</summary>
internal sealed class PushesBusyException(string message) : Exception(message);

/// <summary>A push needs more memory than the node has, so a retry cannot succeed. None of it was stored.</summary>
internal sealed class PushTooLargeException(string message) : Exception(message);
