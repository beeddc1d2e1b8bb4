namespace Weir.Node.Store.Blocks;

/// <summary>Field numbers in Loki's <c>PushRequest</c>.</summary>
internal static class PushFields
{
    public const int Stream = 1;

    // Of a stream.
    public const int Labels = 1;
    public const int Entry = 2;

    // Of an entry.
    public const int Timestamp = 1;
    public const int Line = 2;
    public const int Metadata = 3;

    // Of a timestamp.
    public const int Seconds = 1;
    public const int Nanoseconds = 2;
}
