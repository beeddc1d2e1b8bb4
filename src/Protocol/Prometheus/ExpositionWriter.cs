using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Weir.Protocol.Prometheus;

/// <summary>Writes metrics in the Prometheus text format 0.0.4, as UTF-8.</summary>
/// <remarks>Does not allocate. Call <see cref="Head"/> for a metric family before writing its samples.</remarks>
public sealed class ExpositionWriter(IBufferWriter<byte> destination)
{
    /// <param name="type"><c>counter</c>, <c>gauge</c>, <c>histogram</c>, <c>summary</c> or <c>untyped</c>.</param>
    public void Head(string name, string help, string type)
    {
        Raw("# HELP "u8);
        Text(name);
        Raw(" "u8);
        Escaped(help, quotes: false);
        Raw("\n# TYPE "u8);
        Text(name);
        Raw(" "u8);
        Text(type);
        Raw("\n"u8);
    }

    public void Sample(string name, double value, params ReadOnlySpan<(string Name, string Value)> labels)
    {
        Text(name);
        if (labels.Length > 0)
        {
            for (var i = 0; i < labels.Length; i++)
            {
                Raw(i == 0 ? "{"u8 : ","u8);
                Text(labels[i].Name);
                Raw("=\""u8);
                Escaped(labels[i].Value, quotes: true);
                Raw("\""u8);
            }

            Raw("}"u8);
        }

        Raw(" "u8);
        Number(value);
        Raw("\n"u8);
    }

    /// <summary>Writes samples that are in the text format already.</summary>
    /// <param name="lines">Lines, or parts of them.</param>
    public void Samples(ReadOnlySpan<byte> lines) => Raw(lines);

    private void Number(double value)
    {
        if (double.IsNaN(value)) Raw("NaN"u8);
        else if (double.IsInfinity(value)) Raw(value > 0 ? "+Inf"u8 : "-Inf"u8);
        else
        {
            var span = destination.GetSpan(32);
            if (!Utf8Formatter.TryFormat(value, span, out var written))
                written = Encoding.UTF8.GetBytes(value.ToString("R", CultureInfo.InvariantCulture), span);
            destination.Advance(written);
        }
    }

    private void Escaped(string text, bool quotes)
    {
        if (text.AsSpan().IndexOfAny('\\', '\n', '"') < 0)
        {
            Text(text);
            return;
        }

        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '\\') Raw("\\\\"u8);
            else if (text[i] == '\n') Raw("\\n"u8);
            else if (text[i] == '"' && quotes) Raw("\\\""u8);
            else if (char.IsHighSurrogate(text[i]) && i + 1 < text.Length) Chars(text.AsSpan(i++, 2));
            else Chars(text.AsSpan(i, 1));
        }
    }

    private void Text(string text) => Chars(text);

    private void Chars(ReadOnlySpan<char> text) => Encoding.UTF8.GetBytes(text, destination);

    private void Raw(ReadOnlySpan<byte> bytes) => destination.Write(bytes);
}
