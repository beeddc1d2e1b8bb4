using System.Runtime.CompilerServices;
using System.Text;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary>A trie of label names. It finds the name that <see cref="LineFields.NameOf"/> would give to a field without
/// building the string, and rejects most other fields at their first letter.</summary>
internal sealed class NameTree
{
    /// <summary>A bit set of all ASCII letters, in which bit n stands for the character with code 64 + n.</summary>
    private const ulong AllLetters = 0x07ff_fffe_07ff_fffe;

    private ulong _deadEnds = AllLetters;
    private char[] _letters = [];
    private NameTree[] _children = [];

    /// <summary>The index of the name that ends here; -1 if none does.</summary>
    public int Index { get; private set; } = -1;

    /// <param name="names">The names, without duplicates.</param>
    public static NameTree Build(string[] names)
    {
        var root = new NameTree();
        for (var i = 0; i < names.Length; i++)
            names[i].Aggregate(root, (node, letter) => node.Step(letter) ?? node.AddChild(letter)).Index = i;
        return root;
    }

    /// <summary>Whether the tree can follow a key: it is not empty, and has no white space to trim.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool CanFollow(ReadOnlySpan<byte> key) =>
        !key.IsEmpty && (((sbyte)key[0] > ' ' && (sbyte)key[^1] > ' ') || !HasBlankEnd(key));

    /// <summary>Whether a key that begins with this byte leads to no name, whatever its other bytes are.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Excludes(byte first) => first >> 6 == 1 && ((_deadEnds >> (first - 64)) & 1) != 0;

    /// <summary>Looks up a top-level key in the trie. A leading digit gets an underscore before it, as in label
    /// names.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public NameTree? FollowFirst(ReadOnlySpan<byte> key) =>
        char.IsAsciiDigit((char)key[0]) ? Step('_')?.Follow(key) : Follow(key);

    /// <returns>Null if no name continues with this key.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public NameTree? Follow(ReadOnlySpan<byte> key)
    {
        var node = this;
        for (var at = 0; at < key.Length && node is not null;)
        {
            var letter = (char)key[at];
            node = node.Step(char.IsAsciiLetterOrDigit(letter) ? letter : '_');
            at += char.IsAscii(letter) ? 1 : CountFirstRuneBytes(key[at..]);
        }

        return node;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public NameTree? Step(char letter)
    {
        var letters = _letters;
        for (var i = 0; i < letters.Length; i++)
            if (letters[i] == letter) return _children[i];
        return null;
    }

    private static int CountFirstRuneBytes(ReadOnlySpan<byte> text)
    {
        Rune.DecodeFromUtf8(text, out _, out var length);
        return length;
    }

    private static bool HasBlankEnd(ReadOnlySpan<byte> key)
    {
        Rune.DecodeFromUtf8(key, out var first, out _);
        Rune.DecodeLastFromUtf8(key, out var last, out _);
        return Rune.IsWhiteSpace(first) || Rune.IsWhiteSpace(last);
    }

    private NameTree AddChild(char letter)
    {
        if (char.IsAsciiLetter(letter)) _deadEnds &= ~(1UL << (letter - 64));
        _letters = [.. _letters, letter];
        _children = [.. _children, new NameTree()];
        return _children[^1];
    }
}
