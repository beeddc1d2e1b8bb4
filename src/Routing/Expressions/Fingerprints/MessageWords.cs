using System.Buffers;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Hashes the constant words of a message. Punctuation and values are ignored, so lists of any length and
/// missing values give the same hash.</summary>
internal ref struct MessageWords
{
    /// <summary>The most constant words that are hashed. Later text counts as payload.</summary>
    private const int WordsMax = 40;

    private const int BytesMax = 4096;

    /// <summary>The fewest letters before a colon that count as a separate word. The groups of an IPv6 or MAC address
    /// are shorter, so addresses stay whole.</summary>
    private const int LabelBytesMin = 5;

    private static readonly SearchValues<byte> ValueEnds = SearchValues.Create(" \t\n,;"u8);

    private static readonly Bytes[] Classes = [.. Enumerable.Range(0, 256).Select(one => Classify((char)one))];

    private readonly ReadOnlySpan<byte> _text;
    private ReadOnlySpan<byte> _previous;
    private readonly bool _listsWords;
    private Wording _wording;
    private ulong _hash;
    private int _at;
    private int _words;
    private bool _isAfterValue;
    private bool _expectsName;

    private MessageWords(ulong hash, ReadOnlySpan<byte> text, Wording wording, bool listsWords)
    {
        _hash = hash;
        _text = text[..Math.Min(text.Length, BytesMax)];
        _wording = wording;
        _listsWords = listsWords;
        var cause = SystemTexts.Find(_text);
        while (_at < _text.Length && _words < WordsMax)
        {
            if (cause.Hash != 0 && _at <= cause.Start) ReadTowards(cause);
            else ReadNext();
        }
    }

    [Flags]
    private enum Bytes : byte { None = 0, Plain = 1, Digit = 2, Path = 4, Dot = 8 }

    /// <param name="wording">Receives the identifiers and codes that are found among the values.</param>
    public static ulong Hash(ulong hash, ReadOnlySpan<byte> text, ref Wording wording)
    {
        var words = new MessageWords(hash, text, wording, listsWords: false);
        wording = words._wording;
        return words._hash;
    }

    /// <summary>Adds a message's constant words, identifiers and codes to the wording. Used for a message that is not
    /// hashed into the error's family.</summary>
    public static void List(ReadOnlySpan<byte> text, ref Wording wording)
    {
        // Cut the message at "#<", where Ruby appends an object with all its attributes.
        var inspected = text.IndexOf("#<"u8);
        wording = new MessageWords(0, inspected < 0 ? text : text[..inspected], wording, listsWords: true)._wording;
    }

    /// <summary>Whether a word without digits is nevertheless an id: it is hexadecimal, or an unpronounceable mix of
    /// upper and lower case.</summary>
    public static bool IsRandom(ReadOnlySpan<byte> word)
    {
        if (word.Length < 6) return false;
        if (!word.ContainsAnyExceptInRange((byte)'a', (byte)'f')) return true;
        if (!word[1..].ContainsAnyInRange((byte)'A', (byte)'Z')) return false;
        var humps = 0;
        var vowels = 0;
        for (var at = 1; at < word.Length; at++)
        {
            if (char.IsAsciiLetterUpper((char)word[at]) && char.IsAsciiLetterLower((char)word[at - 1])) humps++;
            if ((char)(word[at] | 0x20) is 'a' or 'e' or 'i' or 'o' or 'u') vowels++;
        }

        return humps * 7 > word.Length && vowels * 4 < word.Length && !IsExceptionName(word);
    }

    /// <summary>Reads the next word or value. If the operating system's error text, such as "permission denied", begins
    /// there, records it as the error's cause.</summary>
    private void ReadTowards(SystemText cause)
    {
        var wordsBefore = _words;
        var hashBefore = _hash;
        ReadNext();
        if (_at <= cause.Start) return;

        // Record the system's error text as the cause, unless its words went into the family's hash. That hash already
        // keeps different causes apart.
        var isInValue = _listsWords ? _words == wordsBefore : _hash == hashBefore;
        if (isInValue || _listsWords) _wording.AddCause(cause, isInValue);
    }

    private void ReadNext()
    {
        var rest = _text[_at..];
        if (rest[0] == ' ') _at++;
        else if (Classes[rest[0]] != Bytes.None) ReadWord(rest);
        else if (rest[0] >= 0x80) ReadNonAscii(rest);
        // Skip the request fields that nginx and Apache append, because some of them are optional.
        else if (rest.StartsWith(", client: "u8) || rest.StartsWith(", referer: "u8)) SkipRequest(rest);
        else ReadPunctuation(rest);
    }

    private void ReadWord(ReadOnlySpan<byte> rest)
    {
        var length = 0;
        var kinds = Bytes.None;
        for (; length < rest.Length && Classes[rest[length]] != Bytes.None; length++)
        {
            var endsLabel = rest[length] == ':' && length >= LabelBytesMin && kinds == Bytes.Plain;
            if (endsLabel && rest[(length + 1)..] is not [(byte)'/', ..]) break;
            kinds |= Classes[rest[length]];
        }

        var word = rest[..length].Trim(".:-"u8);
        var after = rest[length..];
        _at += length;
        if (word.IsEmpty) return;
        if ((kinds & Bytes.Path) != 0)
        {
            // A word with backslashes may be a PHP exception with its namespace, and not a path. Keep its class name.
            if (IsExceptionName(word)) Add(word[(word.LastIndexOfAny("/\\"u8) + 1)..]);
            else SkipPath(word, after);
            return;
        }

        if (IsValue(word, kinds, after)) NoteValue(_at - length, _at);
        else Add(word, isName: _listsWords && ValueCues.IsName(_text[..(_at - length)], word));
        if (after is [(byte)'=', ..]) ReadValue(word, after[1..]);
        _expectsName = word.SequenceEqual("user"u8) && !_expectsName
            && (_previous.SequenceEqual("for"u8) || _previous.EndsWith("nvalid"u8));
        _previous = word;
    }

    private void SkipPath(ReadOnlySpan<byte> start, ReadOnlySpan<byte> after)
    {
        var isLeading = _listsWords && _words == 0 && _wording.Joining != PathJoining.None;
        var length = isLeading ? MeasureFileName(start, after) : MeasureUntil(after, " \t\n\"',"u8);
        var mayContinue = _listsWords && _text[_at - 1] != ':' && !IsHostOrFile(start);
        var longest = mayContinue ? Math.Max(length, MeasurePathWords(after)) : length;
        _wording.HasPathWords |= longest > length;
        Skip(_wording.Joining == PathJoining.All ? longest : length);
    }

    /// <summary>Reads a run of non-ASCII text. Some scripts have no spaces, so the word ends where ASCII
    /// begins.</summary>
    private void ReadNonAscii(ReadOnlySpan<byte> rest)
    {
        var closer = rest.StartsWith("‘"u8) ? "’"u8 : rest.StartsWith("“"u8) ? "”"u8
            : rest.StartsWith("«"u8) ? "»"u8 : rest.StartsWith("»"u8) ? "«"u8 : default;
        var end = closer.IsEmpty ? -1 : rest.IndexOf(closer);
        if (end > 0)
        {
            Skip(end + closer.Length);
            return;
        }

        var length = rest.IndexOfAnyInRange((byte)0, (byte)0x7F);
        if (length < 0) length = rest.Length;
        if (!(_isAfterValue && IsUnit(rest[..length]))) Add(rest[..length]);
        _at += length;
    }

    /// <summary>Skips the value of a key=value pair, unless the value is itself a message.</summary>
    private void ReadValue(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rest)
    {
        _at++;
        var isMessage = key.SequenceEqual("err"u8) || key.SequenceEqual("error"u8) || key.SequenceEqual("msg"u8)
            || key.SequenceEqual("reason"u8) || key.SequenceEqual("cause"u8) || key.SequenceEqual("exception"u8);
        if (rest is [(byte)'"', ..])
        {
            var end = RecordReader.FindQuote(rest, 1);
            if (isMessage) _hash = Hash(_hash, rest[1..end], ref _wording);
            Skip(end + 1);
        }
        else if (!isMessage && rest is not [(byte)'\'' or (byte)'{', ..])
        {
            var length = rest.IndexOfAny(ValueEnds);
            Skip(length < 0 ? rest.Length : length);
        }
    }

    /// <summary>Skips punctuation. Quoted text, an object and a name in square brackets are skipped as
    /// values.</summary>
    private void ReadPunctuation(ReadOnlySpan<byte> rest)
    {
        var before = _text[.._at];
        var end = -1;
        if (rest[0] == '{') end = RecordReader.SkipNested(rest, 0) - 1;
        else if (rest[0] == '[')
        {
            end = MeasureUntil(rest, " ]"u8);
            if (rest[end..] is not [(byte)']', ..] || IsExceptionName(rest[..end])) end = -1;
        }
        else if (rest[0] is (byte)'"' or (byte)'\'' or (byte)'`' && !EndsWithLetter(before))
        {
            end = FindClosingQuote(rest, isEscaped: before is [.., (byte)'\\']);
            // Read the quoted text as words if it is the message itself. klog and others quote the whole message, and
            // nginx quotes the output of a FastCGI program.
            var mayBeMessage = before.IsEmpty || before.EndsWith("stderr: "u8);
            if (mayBeMessage && end > 0 && rest[..end].Contains((byte)' ')) end = -1;
        }

        if (end >= 0) Skip(end + 1);
        else _at++;
    }

    private void Skip(int valueLength)
    {
        NoteValue(_at, Math.Min(_at + valueLength, _text.Length));
        _at += valueLength;
        _expectsName = false;
        _previous = default;
    }

    private void SkipRequest(ReadOnlySpan<byte> rest)
    {
        var upstream = rest.LastIndexOf(", upstream: "u8);
        if (upstream > 0) NoteValue(_at + upstream + ", upstream: ".Length, _text.Length);
        _at = _text.Length;
    }

    private void NoteValue(int start, int end)
    {
        _isAfterValue = true;
        var cause = ValueCues.FindCause(_text[..start], _text[start..end], _text[end..]);
        if (!cause.IsEmpty) _wording.Add(StableHash.Add(0, cause));
        else if (_listsWords) AddGap();
    }

    /// <summary>Adds one placeholder for consecutive values, so that later words keep their positions however many
    /// values a message has.</summary>
    private void AddGap()
    {
        var count = _wording.Count;
        if (count == 0 || (count < Wording.WordsMax && _wording[count - 1] != 0)) _wording.Add(0);
    }

    private void Add(ReadOnlySpan<byte> word, bool isName = false)
    {
        if (isName) AddGap();
        else if (_listsWords) _wording.Add(StableHash.Add(0, word.TrimEnd((byte)'s')));
        // A trailing "s" is removed so that "1 row" and "2 rows" match. The number can be missing, so this applies to
        // every word.
        _hash = StableHash.Add(_hash, word.TrimEnd((byte)'s'));
        _words++;
        _isAfterValue = false;
    }

    private readonly bool IsValue(ReadOnlySpan<byte> word, Bytes kinds, ReadOnlySpan<byte> after)
    {
        if ((kinds & Bytes.Digit) != 0) return !IsExceptionName(word);
        if (_expectsName || (_isAfterValue && IsUnit(word)) || Timestamps.IsDateWord(word)) return true;
        // A host or file name is a value, unless it is the first word, which can be an event name such as "job.fail".
        if ((kinds & Bytes.Dot) != 0 && (_words > 0 || _isAfterValue) && IsHostOrFile(word)) return true;
        // Random ids are values, and so is the user name in sshd's "for root from 192.0.2.1".
        return IsRandom(word) || (_previous.SequenceEqual("for"u8) && after.StartsWith(" from "u8));
    }

    private static int FindClosingQuote(ReadOnlySpan<byte> text, bool isEscaped)
    {
        if (text[0] == '"' && !isEscaped)
        {
            var end = RecordReader.FindQuote(text, 1);
            return end < text.Length ? end : -1;
        }

        for (var at = 1; at < text.Length; at++)
        {
            // Ruby and GNU tools write `name'. An apostrophe inside a word closes nothing.
            var isQuote = text[at] == text[0] || (text[0] == '`' && text[at] == '\'');
            if (isQuote && (at + 1 == text.Length || !char.IsAsciiLetter((char)text[at + 1]))) return at;
        }

        return -1;
    }

    private static bool EndsWithLetter(ReadOnlySpan<byte> text) =>
        !text.IsEmpty && char.IsAsciiLetterOrDigit((char)text[^1]);

    private static bool IsExceptionName(ReadOnlySpan<byte> word) =>
        word.EndsWith("Exception"u8) || word.EndsWith("Error"u8);

    private static bool IsHostOrFile(ReadOnlySpan<byte> word)
    {
        var dot = word.LastIndexOf((byte)'.');
        var last = word[(dot + 1)..];
        return dot > 0 && !last.ContainsAnyExceptInRange((byte)'a', (byte)'z')
            && (last.Length <= 4 || last.StartsWith("local"u8) || last.SequenceEqual("internal"u8));
    }

    private static bool IsUnit(ReadOnlySpan<byte> word)
    {
        word = word.TrimEnd((byte)'s');
        return word.Length <= 2 || word.EndsWith("iB"u8) || word.SequenceEqual("byte"u8) || word.EndsWith("second"u8)
            || word.SequenceEqual("sec"u8) || word.SequenceEqual("min"u8) || word.SequenceEqual("minute"u8)
            || word.SequenceEqual("hour"u8) || word.SequenceEqual("day"u8);
    }

    /// <summary>Measures a path with spaces at the start of a message, which the JVM does not quote: <c>/srv/my old
    /// notes.pdf</c>.</summary>
    /// <returns>The length of the rest of the path.</returns>
    private static int MeasureFileName(ReadOnlySpan<byte> start, ReadOnlySpan<byte> after)
    {
        var length = MeasureUntil(after, " \t\n\"',"u8);
        if (IsHostOrFile(start)) return length;
        var text = after[..MeasureUntil(after, "(:\"\n"u8)].TrimEnd((byte)' ');
        return IsHostOrFile(text) && text.IndexOf(" /"u8) < 0 ? text.Length : length;
    }

    /// <summary>Measures the words after the start of a path that may continue it, if the path contains
    /// spaces.</summary>
    /// <returns>The length up to the end of the first word with a file extension, or else of the last word with a
    /// slash; 0 if there is no such word.</returns>
    private static int MeasurePathWords(ReadOnlySpan<byte> after)
    {
        var text = after[..MeasureUntil(after, "(:,\"\n"u8)];
        var length = 0;
        foreach (var range in text.Split((byte)' '))
        {
            var word = text[range].TrimEnd((byte)'.');
            if (word is [(byte)'/', ..]) break;
            if (IsHostOrFile(word)) return range.End.Value;
            if (word.ContainsAny((byte)'/', (byte)'\\')) length = range.End.Value;
        }

        return length;
    }

    private static int MeasureUntil(ReadOnlySpan<byte> text, ReadOnlySpan<byte> ends)
    {
        var length = text.IndexOfAny(ends);
        return length < 0 ? text.Length : length;
    }

    private static Bytes Classify(char one) => one switch
    {
        >= '0' and <= '9' => Bytes.Digit,
        '/' or '\\' or '@' => Bytes.Path,
        '.' => Bytes.Dot,
        (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or '_' or '-' or ':' => Bytes.Plain,
        _ => Bytes.None,
    };
}
