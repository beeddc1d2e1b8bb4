using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Converts a remote-write 1.0 <c>WriteRequest</c> to a 2.0 <c>Request</c>, in which each string appears once
/// in a symbol table, and each series has its own type and help text.</summary>
/// <remarks>An instance reuses its buffers, and is not thread-safe.</remarks>
public sealed class SymbolRequestWriter
{
    private static readonly string[] Suffixes = ["_bucket", "_count", "_sum", "_total", "_info"];

    private readonly ByteStringSet _symbols = new();
    private readonly ByteStringSet _families = new();
    private readonly List<Family> _described = []; // indexed like the names in _families
    private readonly FieldBuffer _all = new();
    private readonly FieldBuffer _series = new();
    private readonly FieldBuffer _message = new();
    private readonly FieldBuffer _refs = new();

    /// <param name="destination">Receives the request; it is emptied first.</param>
    /// <param name="fault">The error message, or "" on success.</param>
    /// <returns>False when the request is malformed.</returns>
    public bool TryConvert(ReadOnlySpan<byte> request, FieldBuffer destination, out string fault)
    {
        _symbols.Clear();
        _symbols.Add(default); // remote write 2.0 requires "" as the first symbol
        _all.Clear();
        ReadFamilies(request);
        var reader = new WriteRequestReader(request);
        for (var token = reader.Read(); token < WriteToken.End;)
        {
            _series.Clear();
            _series.Bytes(SymbolRequest.LabelRefsField, RefsOf(reader.Labels, out var name));
            while ((token = reader.Read()) is not (WriteToken.Series or WriteToken.End or WriteToken.Fault))
                Add(token, reader.Content);
            AddMetadata(name);
            _all.Bytes(SymbolRequest.SeriesField, _series.Written);
        }

        destination.Clear();
        for (var i = 0; i < _symbols.Count; i++) destination.Bytes(SymbolRequest.SymbolsField, _symbols[i]);
        destination.Raw(_all.Written);
        fault = reader.Fault;
        return fault.Length == 0;
    }

    private void Add(WriteToken token, ReadOnlySpan<byte> content)
    {
        if (token != WriteToken.Exemplar)
        {
            _series.Bytes(
                token == WriteToken.Sample ? SymbolRequest.SamplesField : SymbolRequest.HistogramsField, content);
            return;
        }

        _message.Clear();
        _message.Bytes(SymbolRequest.ExemplarLabelsField, RefsOf(content, out _));
        var fields = new FieldReader(content);
        for (var start = 0; fields.TryRead(); start = fields.Offset)
            if (fields.Field != SymbolRequest.ExemplarLabelsField) _message.Raw(content[start..fields.Offset]);
        _series.Bytes(SymbolRequest.ExemplarsField, _message.Written);
    }

    /// <summary>Converts labels to packed symbol references. This works for series and exemplars, whose labels have the
    /// same field number.</summary>
    private ReadOnlySpan<byte> RefsOf(ReadOnlySpan<byte> labels, out ReadOnlySpan<byte> metric)
    {
        metric = default;
        _refs.Clear();
        var reader = new SeriesLabelReader(labels);
        while (reader.Read())
        {
            if (reader.Name.SequenceEqual(SeriesReader.MetricName)) metric = reader.Value;
            _refs.Varint((ulong)_symbols.Add(reader.Name));
            _refs.Varint((ulong)_symbols.Add(reader.Value));
        }

        return _refs.Written;
    }

    private void ReadFamilies(ReadOnlySpan<byte> request)
    {
        _families.Clear();
        _described.Clear();
        var fields = new FieldReader(request);
        while (fields.TryRead())
        {
            if (fields.Field != WriteRequestWriter.MetadataField) continue;
            ReadOnlySpan<byte> name = default, help = default, unit = default;
            var type = 0UL;
            var parts = new FieldReader(fields.Bytes);
            while (parts.TryRead())
            {
                switch (parts.Field)
                {
                    case MetricMetadata.TypeField: type = parts.Number; break;
                    case MetricMetadata.NameField: name = parts.Bytes; break;
                    case MetricMetadata.HelpField: help = parts.Bytes; break;
                    case MetricMetadata.UnitField: unit = parts.Bytes; break;
                }
            }

            var family = new Family(type, _symbols.Add(help), _symbols.Add(unit));
            if (_families.Add(name) == _described.Count) _described.Add(family);
        }
    }

    private void AddMetadata(ReadOnlySpan<byte> metric)
    {
        if (_described.Count == 0) return;
        var at = _families.Find(metric);
        foreach (var suffix in Suffixes)
        {
            if (at >= 0) break;
            if (EndsWith(metric, suffix)) at = _families.Find(metric[..^suffix.Length]);
        }

        if (at < 0) return;
        var (type, help, unit) = _described[at];
        _message.Clear();
        _message.Number(1, type);
        _message.Number(3, (ulong)help);
        _message.Number(4, (ulong)unit);
        _series.Bytes(SymbolRequest.MetadataField, _message.Written);
    }

    private static bool EndsWith(ReadOnlySpan<byte> text, string end) =>
        text.Length > end.Length && System.Text.Ascii.Equals(text[^end.Length..], end);

    /// <param name="Help">The index of the help text in the symbol table. <c>Unit</c> is such an index too.</param>
    private readonly record struct Family(ulong Type, int Help, int Unit);
}
