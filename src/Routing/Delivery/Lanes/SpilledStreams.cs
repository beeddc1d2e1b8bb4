using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Remembers the stream elements of the fragments that a lane will read back from the spool. Otherwise the
/// lane writer would have to decode those fragments, which adds a quarter to the cost of a line. Not
/// thread-safe.</summary>
internal sealed class SpilledStreams
{
    /// <summary>The most elements that are remembered, which is 96 KiB. Further fragments are decoded.</summary>
    private const int ElementsMax = 8192;

    /// <summary>The memory costs of remembering one fragment and one section, in units of one stream element.</summary>
    private const int FragmentCost = 8, SectionCost = 5;

    /// <summary>Smaller fragments are not remembered: they come from a slow source, so decoding them costs little in
    /// total.</summary>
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

    /// <summary>Restores the elements of a fragment that was read back, and forgets it and all earlier
    /// fragments.</summary>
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
