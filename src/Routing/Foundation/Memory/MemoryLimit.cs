using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Memory;

/// <summary>A limit on a number of items, which the heap may have lowered.</summary>
/// <param name="Setting">The limit with enough memory.</param>
internal readonly record struct MemoryLimit(int Value, int Setting, long BytesEach)
{
    public bool IsLowered => Value < Setting;

    /// <summary>The memory that other items hold, if they share the room with these.</summary>
    public long OtherBytes { get; init; }

    /// <param name="items">What is limited, in the plural.</param>
    /// <param name="effect">What happens to further items.</param>
    public Fault CreateFault(string items, string effect) => ComponentFaults.MemoryLimit.Create(items)
        .With("limit", Value).With("effect", effect)
        .With("memory", HeapRoom.GetMemoryLimitFor(OtherBytes + Setting * BytesEach));
}
