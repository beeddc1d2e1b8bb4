namespace Weir.Routing.Expressions.Entries;

/// <summary>Assigns levels to a stream's consecutive lines. A line that continues an entry gets no level from its text
/// unless it raises the entry's level. So each entry counts once, and a trace under a warning stays a
/// warning.</summary>
/// <remarks><c>default</c> is the start of a stream.</remarks>
internal struct EntryLevels
{
    private EntryJoiner _joiner;

    /// <summary>The last line continued its entry.</summary>
    public bool Continues { get; private set; }

    /// <inheritdoc cref="EntryJoiner.IsOpen"/>
    public readonly bool IsOpen => _joiner.IsOpen;

    /// <inheritdoc cref="LineLevels.Of"/>
    /// <param name="timestamp">Nanoseconds; 0 if it is unknown.</param>
    public LineLevel Next(LineLevel? ofStream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line, long timestamp = 0)
    {
        var before = _joiner.Level;
        Continues = _joiner.Add(line, timestamp);
        var ofText = Continues && _joiner.Level == before ? LineLevel.Unknown : _joiner.Level;
        return LineLevels.OfMetadata(metadata) ?? ofStream ?? ofText;
    }

    /// <inheritdoc cref="EntryJoiner.ForgetTime"/>
    public void ForgetTime() => _joiner.ForgetTime();
}
