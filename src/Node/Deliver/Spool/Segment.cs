namespace Weir.Node.Deliver.Spool;

/// <summary>The in-memory state of a segment file. Segment numbers increase and are never reused.</summary>
internal sealed class Segment(long number, string path, long bytes)
{
    public long Number { get; } = number;

    public string Path { get; } = path;

    /// <summary>Offset of the next record.</summary>
    public long Bytes { get; set; } = bytes;

    /// <summary>The number of records that an endpoint still needs.</summary>
    public long Owed { get; set; }

    /// <summary>The bytes of records that have become unneeded since holes were last punched into the file.</summary>
    public long Freed { get; set; }

    /// <summary>The part of <see cref="Bytes"/> that was given back to the file system.</summary>
    public long Holes { get; set; }
}
