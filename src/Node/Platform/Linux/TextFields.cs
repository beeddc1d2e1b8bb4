using System.Buffers.Text;
using System.Text;

namespace Weir.Node.Platform.Linux;

/// <summary>Walks over text of the kernel's: lines, and in them the fields between blanks.</summary>
/// <param name="text">Valid as long as this is used.</param>
internal ref struct TextFields(ReadOnlySpan<byte> text)
{
    /// <summary>What is not taken yet.</summary>
    public ReadOnlySpan<byte> Rest { get; private set; } = text;

    /// <summary>Takes the next line, without its end.</summary>
    /// <returns>False at the end of the text.</returns>
    public bool TryTakeLine(out TextFields line)
    {
        line = default;
        if (Rest.IsEmpty) return false;
        line = new TextFields(TakeUntil((byte)'\n'));
        return true;
    }

    /// <summary>Takes the next field.</summary>
    /// <returns>Empty when there is none.</returns>
    public ReadOnlySpan<byte> Take()
    {
        var rest = Rest.TrimStart(" \t\n"u8);
        var end = rest.IndexOfAny(" \t\n"u8);
        var field = end < 0 ? rest : rest[..end];
        Rest = rest[field.Length..];
        return field;
    }

    /// <summary>Takes what stands before the separator, and the separator.</summary>
    /// <returns>All of the rest when there is no separator.</returns>
    public ReadOnlySpan<byte> TakeUntil(byte separator)
    {
        var end = Rest.IndexOf(separator);
        var taken = end < 0 ? Rest : Rest[..end];
        Rest = end < 0 ? default : Rest[(end + 1)..];
        return taken;
    }

    /// <summary>Takes the next field, if it is a number.</summary>
    /// <returns>False, and nothing is taken, when there is none.</returns>
    public bool TryTakeNumber(out double number)
    {
        var before = Rest;
        if (TryParse(Take(), out number)) return true;
        Rest = before;
        return false;
    }

    /// <summary>Takes the next field, which must be a number.</summary>
    /// <exception cref="InvalidDataException">It is none, or missing.</exception>
    public double TakeNumber()
    {
        var field = Take();
        return TryParse(field, out var number) ? number : throw new InvalidDataException(
            field.IsEmpty ? "a number is missing" : $"\"{Encoding.UTF8.GetString(field)}\" is not a number");
    }

    /// <summary>Passes over fields.</summary>
    public void Skip(int fields)
    {
        for (var i = 0; i < fields; i++) Take();
    }

    /// <summary>Takes the next field, which must be a hexadecimal number without <c>0x</c>.</summary>
    /// <exception cref="InvalidDataException">It is none, or missing.</exception>
    public double TakeHexadecimal()
    {
        var field = Take();
        if (Utf8Parser.TryParse(field, out ulong number, out var used, 'x') && used == field.Length) return number;
        throw new InvalidDataException($"\"{Encoding.UTF8.GetString(field)}\" is not a hexadecimal number");
    }

    /// <param name="text">A whole number, without blanks: decimal, or hexadecimal after <c>0x</c>.</param>
    /// <param name="number">0 when it is none.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, out double number)
    {
        if (text.StartsWith("0x"u8))
        {
            var isNumber = Utf8Parser.TryParse(text[2..], out ulong bits, out var digits, 'x');
            number = bits;
            return isNumber && digits == text.Length - 2;
        }

        // Nearly all are whole and short; these need no rounding.
        if (Utf8Parser.TryParse(text, out long whole, out var used) && used == text.Length)
        {
            number = whole;
            return true;
        }

        return Utf8Parser.TryParse(text, out number, out used) && used == text.Length;
    }

    /// <exception cref="InvalidDataException">The text is no number.</exception>
    public static double Parse(ReadOnlySpan<byte> text) => new TextFields(text).TakeNumber();
}
