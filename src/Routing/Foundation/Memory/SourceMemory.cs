namespace Weir.Routing.Foundation.Memory;

/// <summary>The memory budget for data that the sources of a node have read and not yet handed over.</summary>
/// <remarks>A component may reserve as much as it leaves free for the others, or 1/16 of the budget if that is more. A
/// component that holds nothing can always make one reservation, of any size. So a component under backpressure never
/// starves another one. Thread-safe.</remarks>
internal sealed class SourceMemory
{
    /// <summary>A read of this size needs no reservation, so each file and connection can always make
    /// progress.</summary>
    public const int UnreservedReadBytes = 4096;

    private const long BudgetBytesMax = 128 * 1024 * 1024;

    // The budget is a quarter of the heap. The rest is for copies in the pipeline, destinations, the spool and garbage.
    private const int HeapPerBudget = 4;

    private const int GuaranteedParts = 16;

    /// <summary>Enough for the largest batch of librdkafka's producer with default settings: 1 MB in 10,000
    /// messages.</summary>
    private const int FetchedBytesGuaranteed = 8 * 1024 * 1024;

    private readonly Dictionary<string, MemoryAccount> _accounts = new(StringComparer.Ordinal);

    /// <summary>Follows the runtime's heap limit, which is 75 % of a container's memory limit.</summary>
    public SourceMemory() : this(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)
    {
    }

    /// <param name="heapBytes">The most that the process can allocate.</param>
    public SourceMemory(long heapBytes)
    {
        Room = new HeapRoom(heapBytes);
        Pages = new PageMemory(Room.BytesMax);
        Fetched = new KeptMemory(Room, FetchedBytesGuaranteed);
        BytesMax = Math.Min(heapBytes / HeapPerBudget, BudgetBytesMax);
    }

    public HeapRoom Room { get; }

    public PageMemory Pages { get; }

    /// <summary>The batches that all Kafka sources have fetched and not yet read. Lock it for each use.</summary>
    public KeptMemory Fetched { get; }

    public long BytesMax { get; init; }

    /// <summary>What each component can reserve, whatever the other components hold.</summary>
    public long GuaranteedBytes => BytesMax / GuaranteedParts;

    /// <summary>The bytes that all components have reserved. Changed under <see cref="Gate"/>.</summary>
    public long Bytes { get; set; }

    /// <summary>Guards the budget, its accounts and their reservations.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Accounts with reservations that wait for memory.</summary>
    public HashSet<MemoryAccount> Waiting { get; } = [];

    public MemoryAccount GetAccount(string component)
    {
        lock (Gate)
        {
            if (!_accounts.TryGetValue(component, out var account)) _accounts[component] = account = new(this);
            return account;
        }
    }
}

/// <summary>One component's part of the <see cref="SourceMemory"/>.</summary>
internal sealed class MemoryAccount(SourceMemory budget)
{
    public SourceMemory Budget => budget;

    public long Bytes { get; set; }

    /// <summary>How many optional reservations were made.</summary>
    public long OptionalCount { get; set; }

    /// <summary>Whether no optional reservation has succeeded for a while, which means that blocked readers hold the
    /// memory.</summary>
    public bool IsStalled { get; set; }

    /// <summary>Reservations that wait for memory, oldest first. At most one per reader.</summary>
    public LinkedList<MemoryReservation> Waiting { get; } = new();
}
