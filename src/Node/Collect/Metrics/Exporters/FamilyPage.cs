using System.Buffers;
using Weir.Protocol.Prometheus;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>Collects samples in any order, and writes them grouped by family, as the Prometheus text format
/// requires.</summary>
/// <remarks>Reuses its buffers between scrapes. Not thread-safe.</remarks>
internal sealed class FamilyPage
{
    private const int NoSample = -1;

    private readonly ArrayBufferWriter<byte> _text = new(4096);
    private readonly ExpositionWriter _writer;
    private readonly Dictionary<Family, int> _places = [];
    private readonly List<Chain> _families = [];
    private readonly List<Line> _lines = [];

    public FamilyPage() => _writer = new ExpositionWriter(_text);

    /// <summary>The number of samples added since the last <see cref="Clear"/>.</summary>
    public int Count => _lines.Count;

    /// <param name="labels">The same names, in the same order, for all samples of the family.</param>
    public void Add(Family family, double value, params ReadOnlySpan<(string Name, string Value)> labels)
    {
        var start = _text.WrittenCount;
        _writer.Sample(family.Name, value, labels);
        Join(family, start);
    }

    /// <param name="line">A sample that is already in the text format, without a line feed.</param>
    public void AddLine(Family family, ReadOnlySpan<byte> line)
    {
        var start = _text.WrittenCount;
        _writer.Samples(line);
        _writer.Samples("\n"u8);
        Join(family, start);
    }

    /// <summary>Writes all families in the order in which they were first added, and clears them.</summary>
    public void MoveTo(ExpositionWriter page)
    {
        var text = _text.WrittenSpan;
        foreach (var chain in _families)
        {
            page.Head(chain.Family.Name, chain.Family.Help, chain.Family.Type);
            for (var i = chain.First; i != NoSample; i = _lines[i].Next)
                page.Samples(text.Slice(_lines[i].Start, _lines[i].Length));
        }

        Clear();
    }

    public void Clear()
    {
        _text.ResetWrittenCount();
        _places.Clear();
        _families.Clear();
        _lines.Clear();
    }

    /// <summary>Appends a sample to its family. The sample's text is the end of the buffer, from offset
    /// <paramref name="start"/>.</summary>
    private void Join(Family family, int start)
    {
        var line = _lines.Count;
        _lines.Add(new Line(start, _text.WrittenCount - start, NoSample));
        if (!_places.TryGetValue(family, out var place))
        {
            _places.Add(family, _families.Count);
            _families.Add(new Chain(family, line, line));
            return;
        }

        var chain = _families[place];
        _lines[chain.Last] = _lines[chain.Last] with { Next = line };
        _families[place] = chain with { Last = line };
    }

    /// <summary>The first and last sample of a family, as indexes into the list of all lines.</summary>
    private readonly record struct Chain(Family Family, int First, int Last);

    private readonly record struct Line(int Start, int Length, int Next);
}
