using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Identifies one source's inlet into a <c>loki.process</c>.</summary>
/// <param name="Route">Tells the inlets apart if the source's lines reach the component along several <c>forward_to</c>
/// paths. The first inlet has 0.</param>
internal readonly record struct HolderKey(string Component, int Route);

/// <summary>Where a stored entry was held.</summary>
/// <param name="Arrival">The outcome under which the ledger counts the entry: see <see cref="IBatch.Arrival"/>.</param>
/// <param name="Place">The <see cref="HoldingPlace.Before"/> of the stage that held the entry.</param>
internal readonly record struct HeldHeader(HolderKey Holder, string Arrival, ulong Place);

/// <summary>The stored form of a <see cref="HeldEntry"/>: a protobuf message, with the header first.</summary>
/// <seealso href="docs/formats/held-lines.md"/>
internal static class HeldRecord
{
    public const int Timestamp = 5;
    public const int Labels = 6;
    public const int Origin = 7;
    public const int Metadata = 8;
    public const int Lines = 9;
    public const int Value = 10;
    public const int Line = 11;
    public const int Stderr = 12;

    private const int Component = 1;
    private const int Route = 2;
    private const int Arrival = 3;
    private const int Place = 4;

    // The fields of a label or an extracted value.
    private const int PairName = 1;
    private const int PairText = 2;
    private const int PairKind = 3;

    public static void WriteHeader(FieldBuffer record, in HeldHeader header)
    {
        record.Bytes(Component, Encoding.UTF8.GetBytes(header.Holder.Component));
        record.Number(Route, (ulong)header.Holder.Route);
        record.Bytes(Arrival, Encoding.UTF8.GetBytes(header.Arrival));
        record.Fixed64(Place, header.Place);
    }

    public static HeldHeader ReadHeader(ReadOnlySpan<byte> record)
    {
        var (component, route, arrival, place) = ("", 0, LedgerOutcome.Read, 0UL);
        for (var fields = new FieldReader(record); fields.TryRead() && fields.Field <= Place;)
        {
            switch (fields.Field)
            {
                case Component: component = Encoding.UTF8.GetString(fields.Bytes); break;
                case Route: route = (int)fields.Number; break;
                case Arrival: arrival = Encoding.UTF8.GetString(fields.Bytes); break;
                default: place = fields.Number; break;
            }
        }

        return new HeldHeader(new HolderKey(component, route), arrival, place);
    }

    /// <param name="pair">Scratch space.</param>
    public static void WriteLabels(FieldBuffer record, FieldBuffer pair, int field, LabelSet labels)
    {
        foreach (var (name, value) in labels.Labels)
        {
            WritePair(pair, Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value));
            record.Bytes(field, pair.Written);
        }
    }

    /// <param name="pair">Scratch space.</param>
    public static void WriteValue(
        FieldBuffer record, FieldBuffer pair, ReadOnlySpan<byte> name, ExtractedKind kind, ReadOnlySpan<byte> text)
    {
        WritePair(pair, name, text);
        pair.Number(PairKind, (ulong)kind);
        record.Bytes(Value, pair.Written);
    }

    public static Label ReadLabel(ReadOnlySpan<byte> pair)
    {
        ReadPair(pair, out var name, out var text);
        return new Label(Encoding.UTF8.GetString(name), Encoding.UTF8.GetString(text));
    }

    public static ExtractedKind ReadPair(
        ReadOnlySpan<byte> pair, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> text)
    {
        var kind = ExtractedKind.String;
        name = text = default;
        for (var fields = new FieldReader(pair); fields.TryRead();)
        {
            if (fields.Field == PairName) name = fields.Bytes;
            else if (fields.Field == PairText) text = fields.Bytes;
            else if (fields.Field == PairKind) kind = (ExtractedKind)fields.Number;
        }

        return kind;
    }

    private static void WritePair(FieldBuffer pair, ReadOnlySpan<byte> name, ReadOnlySpan<byte> text)
    {
        pair.Clear();
        pair.Bytes(PairName, name);
        pair.Bytes(PairText, text);
    }
}
