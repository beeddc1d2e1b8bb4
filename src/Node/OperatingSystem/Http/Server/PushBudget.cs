using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Limits the memory of a listener's pushes: the received bodies, their decompressed data, and the lines that
/// wait for the pipeline. A push may exceed the limit if it is the only one, because its own size is limited
/// elsewhere.</summary>
internal sealed class PushBudget(MemoryAccount account)
{
    /// <summary>A source's part of the budget that all sources share.</summary>
    public PushBudget(IComponentHost host) : this(host.Events.Memory.GetAccount(host.Id))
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
    public PushShare Open() => new(account);
}

/// <summary>The memory that one push has reserved from a <see cref="PushBudget"/>. Not thread-safe.</summary>
internal sealed class PushShare(MemoryAccount account) : IDisposable
{
    // The share of the heap that pushes may use, even if there is only one. The rest is left to the node.
    private const double HeapPartMax = 0.75;

    private readonly MemoryReservation _memory = new(account);

    /// <summary>The share for a push that needs no memory.</summary>
    public static PushShare None { get; } = new PushBudget(0).Open();

    /// <summary>Grows or shrinks the reservation to this number of bytes.</summary>
    /// <exception cref="PushesBusyException">Other pushes hold too much, or the memory limit is too low.</exception>
    public void Hold(long bytes)
    {
        var growth = bytes - _memory.Bytes;
        if (growth > 0 && account.Budget.Bytes + growth > account.Budget.HeapBytes * HeapPartMax)
        {
            throw new PushesBusyException(
                "not enough memory for this push: send smaller batches, or raise Weir's memory limit");
        }

        if (!_memory.TryResize(bytes)) throw new PushesBusyException("too many bytes are being pushed at once");
    }

    public void Dispose() => _memory.Release();
}

/// <summary>There is currently not enough memory for a push, so the sender should retry.</summary>
internal sealed class PushesBusyException(string message) : Exception(message);
