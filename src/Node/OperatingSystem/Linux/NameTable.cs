using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Interns short names that recur as bytes, so that each string is allocated only once.</summary>
internal sealed class NameTable
{
    /// <summary>The table is cleared at this size, because names such as numbered threads can be unbounded.</summary>
    public const int CountMax = 16 * 1024;

    private const int CharactersMax = 256;

    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _lookup;

    public NameTable() => _lookup = _names.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <param name="name">UTF-8 text. Invalid bytes become U+FFFD.</param>
    public string Get(ReadOnlySpan<byte> name)
    {
        if (name.Length > CharactersMax) return Encoding.UTF8.GetString(name);
        Span<char> characters = stackalloc char[name.Length];
        characters = characters[..Encoding.UTF8.GetChars(name, characters)];
        if (_lookup.TryGetValue(characters, out var known)) return known;
        if (_names.Count >= CountMax) _names.Clear();
        _lookup.Add(characters);
        return _lookup.TryGetValue(characters, out known) ? known : characters.ToString();
    }
}
