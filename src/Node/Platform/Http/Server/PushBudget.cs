using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Platform.Http.Server;

/// <summary>Bounds the memory of a listener's pushes: bodies as they come, what they unpack to, and lines that wait
/// for the pipeline. A push that is alone may take more: its own size is bounded elsewhere.</summary>
internal sealed class PushBudget(MemoryAccount account)
{
    /// <summary>A source's part of the budget that all sources share.</summary>
    public PushBudget(IComponentHost host) : this(host.Events.Memory.GetAccount(host.Id))
    {
    }

    /// <summary>A separate budget, for a listener that is not a source.</summary>
    public PushBudget(long bytesMax)
        : this(new MemoryAccount(new SourceMemory { BytesMax = 2 * bytesMax })) // an account can use half
    {
    }

    public long Bytes => account.Bytes;

    /// <summary>The share of one push; it holds nothing yet.</summary>
    public PushShare Open() => new(account);
}

/// <summary>What one push holds of a <see cref="PushBudget"/>. One owner at a time.</summary>
internal sealed class PushShare(MemoryAccount account) : IDisposable
{
    // Even a push that is alone leaves the rest of the heap to the node.
    private const double HeapPartMax = 0.75;

    private readonly MemoryReservation _memory = new(account);

    /// <summary>Of a push that needs no memory.</summary>
    public static PushShare None { get; } = new PushBudget(0).Open();

    /// <summary>Grows or shrinks it to this.</summary>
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

/// <summary>There is no memory for a push now: the sender is to push again.</summary>
internal sealed class PushesBusyException(string message) : Exception(message);
