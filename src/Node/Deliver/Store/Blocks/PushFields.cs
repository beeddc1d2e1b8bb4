namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>Field numbers in Loki's <c>PushRequest</c>.</summary>
internal static class PushFields
{
    public const int Stream = 1;

    // The fields of a stream.
    public const int Labels = 1;
    public const int Entry = 2;

    // The fields of an entry.
    public const int Timestamp = 1;
    public const int Line = 2;
    public const int Metadata = 3;

    // The fields of a timestamp.
    public const int Seconds = 1;
    public const int Nanoseconds = 2;
}
