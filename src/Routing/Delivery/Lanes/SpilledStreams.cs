using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Remembers the stream elements of the fragments that a lane will read back from the spool. Their writer
/// would decode them to learn those, which adds a quarter to the cost of a line. Not thread-safe.</summary>
internal sealed class SpilledStreams
{
    /// <summary>Elements that it holds, 64 KiB. Further fragments are decoded.</summary>
    private const int ElementsMax = 8192;

    /// <summary>The memory of a fragment's own record and of a section, in elements.</summary>
    private const int FragmentCost = 8, SectionCost = 5;

    /// <summary>Smaller fragments come from a slow source, so decoding them costs little in total.</summary>
    private const int FragmentBytesMin = 32 * 1024;

    private readonly Queue<Spilled> _fragments = new();
    private int _held;

    public void Add(Fragment fragment)
    {
        var elements = fragment.Elements;
        if (elements is null || fragment.Facts.UncompressedLength < FragmentBytesMin) return;
        var spilled = new Spilled(fragment.Id, elements, fragment.Sections);
        if (_held + spilled.Cost > ElementsMax) return;
        _fragments.Enqueue(spilled);
        _held += spilled.Cost;
    }

    /// <summary>Gives a fragment that was read back its elements, and forgets the fragments up to it.</summary>
    public void Recall(Fragment fragment)
    {
        while (_fragments.TryPeek(out var spilled) && spilled.Id <= fragment.Id)
        {
            _fragments.Dequeue();
            _held -= spilled.Cost;
            if (spilled.Id != fragment.Id) continue;
            fragment.Elements = spilled.Elements;
            fragment.Sections = spilled.Sections;
        }
    }

    private sealed record Spilled(long Id, StreamElement[] Elements, FragmentSection[] Sections)
    {
        public int Cost => FragmentCost + Elements.Length + SectionCost * Sections.Length;
    }
}
