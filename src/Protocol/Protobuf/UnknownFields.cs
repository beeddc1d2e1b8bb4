namespace Weir.Protocol.Protobuf;

/// <summary>Helps to detect a message of the wrong type, which protobuf would parse as an empty message with unknown
/// fields.</summary>
internal static class UnknownFields
{
    /// <summary>Whether the message itself has a field whose number is above the last known one.</summary>
    public static bool AreIn(ReadOnlySpan<byte> message, int lastKnown)
    {
        var fields = new FieldReader(message);
        while (fields.TryRead())
            if (fields.Field > lastKnown) return true;
        return false;
    }
}
