using System.Buffers.Text;
using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Parses the text of a kernel file into lines and whitespace-separated fields.</summary>
/// <param name="text">The text, which must stay valid while this struct is used.</param>
internal ref struct TextFields(ReadOnlySpan<byte> text)
{
    /// <summary>The text that has not been consumed yet.</summary>
    public ReadOnlySpan<byte> Rest { get; private set; } = text;

    /// <summary>Consumes the next line, and returns it without its line break.</summary>
    /// <returns>False at the end of the text.</returns>
    public bool TryTakeLine(out TextFields line)
    {
        line = default;
        if (Rest.IsEmpty) return false;
        line = new TextFields(TakeUntil((byte)'\n'));
        return true;
    }

    /// <summary>Consumes the next field.</summary>
    /// <returns>Empty when there is none.</returns>
    public ReadOnlySpan<byte> Take()
    {
        var rest = Rest.TrimStart(" \t\n"u8);
        var end = rest.IndexOfAny(" \t\n"u8);
        var field = end < 0 ? rest : rest[..end];
        Rest = rest[field.Length..];
        return field;
    }

    /// <summary>Consumes the text up to and including the separator, and returns the part before it.</summary>
    /// <returns>All of the rest when there is no separator.</returns>
    public ReadOnlySpan<byte> TakeUntil(byte separator)
    {
        var end = Rest.IndexOf(separator);
        var taken = end < 0 ? Rest : Rest[..end];
        Rest = end < 0 ? default : Rest[(end + 1)..];
        return taken;
    }

    /// <summary>Consumes the next field if it is a number.</summary>
    /// <returns>False if it is not a number; nothing is consumed then.</returns>
    public bool TryTakeNumber(out double number)
    {
        var before = Rest;
        if (TryParse(Take(), out number)) return true;
        Rest = before;
        return false;
    }

    /// <summary>Consumes the next field, which must be a number.</summary>
    /// <exception cref="InvalidDataException">The field is missing, or is not a number.</exception>
    public double TakeNumber()
    {
        var field = Take();
        return TryParse(field, out var number) ? number : throw new InvalidDataException(
            field.IsEmpty ? "a number is missing" : $"\"{Encoding.UTF8.GetString(field)}\" is not a number");
    }

    /// <summary>Skips the given number of fields.</summary>
    public void Skip(int fields)
    {
        for (var i = 0; i < fields; i++) Take();
    }

    /// <summary>Consumes the next field, which must be a hexadecimal number without <c>0x</c>.</summary>
    /// <exception cref="InvalidDataException">The field is missing, or is not a hexadecimal number.</exception>
    public double TakeHexadecimal()
    {
        var field = Take();
        if (Utf8Parser.TryParse(field, out ulong number, out var used, 'x') && used == field.Length) return number;
        throw new InvalidDataException($"\"{Encoding.UTF8.GetString(field)}\" is not a hexadecimal number");
    }

    /// <param name="text">Just the number, without whitespace: decimal, or hexadecimal after <c>0x</c>.</param>
    /// <param name="number">The parsed number. It is meaningful only if the result is true.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, out double number)
    {
        if (text.StartsWith("0x"u8))
        {
            var isNumber = Utf8Parser.TryParse(text[2..], out ulong bits, out var digits, 'x');
            number = bits;
            return isNumber && digits == text.Length - 2;
        }

        // Fast path: nearly all values are short integers, which need no rounding.
        if (Utf8Parser.TryParse(text, out long whole, out var used) && used == text.Length)
        {
            number = whole;
            return true;
        }

        return Utf8Parser.TryParse(text, out number, out used) && used == text.Length;
    }

    /// <exception cref="InvalidDataException">The text is not a number.</exception>
    public static double Parse(ReadOnlySpan<byte> text) => new TextFields(text).TakeNumber();
}
