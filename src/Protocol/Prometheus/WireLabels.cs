namespace Weir.Protocol.Prometheus;

/// <summary>Labels of exemplars: <c>Label{name=1, value=2}</c> in field 1 of the message.</summary>
internal static class WireLabels
{
    /// <summary>Adds a label whose name and value are escaped as in the text formats.</summary>
    public static void Add(PageScratch scratch, ReadOnlySpan<byte> escapedName, ReadOnlySpan<byte> escapedValue)
    {
        scratch.Part.Clear();
        PageEscapes.Write(scratch.Part, 1, escapedName);
        PageEscapes.Write(scratch.Part, 2, escapedValue);
        scratch.Message.Bytes(1, scratch.Part.Written);
    }
}
