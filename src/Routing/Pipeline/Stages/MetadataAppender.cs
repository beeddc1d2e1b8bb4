using System.Text.Unicode;
using Weir.Protocol.Loki;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Sets pairs in one entry's structured metadata, with at most one pair per name. Changed metadata is
/// rewritten at the end of the arena.</summary>
internal readonly ref struct MetadataAppender(StageBatch batch, int entry)
{
    /// <summary>Sets a pair, unless the value has no text or is not valid UTF-8.</summary>
    /// <returns>Whether the pair was set.</returns>
    public bool TrySet(ReadOnlySpan<byte> name, ExtractedValue value)
    {
        if (!value.HasText || !Utf8.IsValid(batch.Text(value))) return false;
        ReserveFor(name.Length, value.Length);
        Write(name, batch.Text(value));
        return true;
    }

    /// <summary>Sets a pair whose name lies in the arena, unless the name or the value is not valid UTF-8
    /// text.</summary>
    public void TrySet(int nameStart, int nameLength, ExtractedValue value)
    {
        if (!value.HasText || !Utf8.IsValid(batch.Lines.Bytes.Slice(nameStart, nameLength))) return;
        if (!Utf8.IsValid(batch.Text(value))) return;
        ReserveFor(nameLength, value.Length);
        Write(batch.Lines.Bytes.Slice(nameStart, nameLength), batch.Text(value));
    }

    /// <summary>Sets a pair of texts that do not lie in the arena.</summary>
    public void Set(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        ReserveFor(name.Length, value.Length);
        Write(name, value);
    }

    /// <summary>Reserves room for all existing pairs and one more, so that the arena does not move while they are
    /// written.</summary>
    private void ReserveFor(int nameLength, int valueLength) => batch.Lines.Reserve(
        batch.Lines[entry].MetadataLength + PushRequestWriter.MetadataBytes(nameLength, valueLength));

    private void Write(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        ref var at = ref batch.Lines[entry];
        var pairs = new MetadataReader(batch.Lines.Metadata(at));
        while (pairs.Read())
        {
            if (!pairs.Name.SequenceEqual(name)) continue;
            if (!pairs.Value.SequenceEqual(value)) Replace(name, value);
            return;
        }

        if (at.MetadataLength == 0) at.MetadataStart = batch.Lines.BytesUsed;
        else if (at.MetadataStart + at.MetadataLength != batch.Lines.BytesUsed)
            at.MetadataStart = batch.Lines.Append(batch.Lines.Metadata(at));
        var to = batch.Lines.Reserve(PushRequestWriter.MetadataBytes(name.Length, value.Length)).Span;
        var written = PushRequestWriter.WriteMetadata(to, name, value);
        batch.Lines.Advance(written);
        at.MetadataLength += written;
    }

    /// <summary>Rewrites the entry's metadata at the end of the arena, with a new value for the pair of this
    /// name.</summary>
    private void Replace(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        ref var at = ref batch.Lines[entry];
        var to = batch.Lines.Reserve(
            at.MetadataLength + PushRequestWriter.MetadataBytes(name.Length, value.Length)).Span;
        var written = 0;
        var pairs = new MetadataReader(batch.Lines.Metadata(at));
        while (pairs.Read())
        {
            var isSet = pairs.Name.SequenceEqual(name);
            written += PushRequestWriter.WriteMetadata(to[written..], pairs.Name, isSet ? value : pairs.Value);
        }

        at.MetadataStart = batch.Lines.Advance(written);
        at.MetadataLength = written;
    }
}
