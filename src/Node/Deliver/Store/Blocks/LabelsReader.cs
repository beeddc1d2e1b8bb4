namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>Reads the streams of a <see cref="Section.Labels"/>.</summary>
internal ref struct LabelsReader(ReadOnlySpan<byte> content)
{
    private SectionReader _reader = new(content);

    /// <summary>The labels as they were pushed.</summary>
    public ReadOnlySpan<byte> Text { get; private set; }

    /// <summary>The uncompressed size of the stream's lines.</summary>
    public long Bytes { get; private set; }

    /// <summary>The time of the stream's oldest line.</summary>
    public long Oldest { get; private set; }

    /// <exception cref="InvalidDataException">The section is malformed.</exception>
    public bool TryRead()
    {
        if (_reader.IsAtEnd) return false;
        Text = _reader.ReadBytes();
        Bytes = _reader.ReadNumber();
        Oldest = _reader.ReadNumber();
        return true;
    }
}
