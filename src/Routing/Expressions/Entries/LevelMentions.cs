using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>Detects a key such as <c>level=</c> that is only data and does not state the level of its line, because it
/// is part of a query, a command line, a dump of settings or a sentence.</summary>
internal static class LevelMentions
{
    private const int WordBytesMax = 16;

    private static readonly SearchValues<byte> WordEnds = SearchValues.Create(" \t,;:|{}()[]"u8);

    [Flags]
    private enum Cue : byte
    {
        None = 0,

        /// <summary>A word such as "with" that cannot end a message, so the key=value pairs after it belong to the
        /// sentence.</summary>
        Connective = 1,

        /// <summary>A word that forms a term with a following level key, as in "log level". It can also end a
        /// message.</summary>
        Qualifier = 2,

        /// <summary>A word such as "config" that introduces a list of pairs after a colon.</summary>
        Listing = 4,

        /// <summary>A word such as "and" that cannot begin a message.</summary>
        Continuation = 8,

        Failure = 16,
        Statement = 32,
        Clause = 64,

        /// <summary>A word of a message in which a program reports its configured log level, as in "Logging initialized
        /// (level: error)".</summary>
        Logging = 128,
    }

    /// <summary>Whether the level key is part of an SQL query. SQL quotes its strings, unlike a logger that appends
    /// fields after a query. A query inside the value of an earlier field does not count.</summary>
    /// <param name="sign">The text between the key and its value.</param>
    public static bool IsInQuery(ReadOnlySpan<byte> before, ReadOnlySpan<byte> sign) =>
        sign.Contains((byte)'=') && sign[^1] is (byte)'\'' or (byte)'"'
        && (TrimPairs(before).IndexOf("WHERE "u8) >= 0 || FindCues(before).HasFlag(Cue.Statement | Cue.Clause));

    /// <summary>Whether the level key is inside a printed object, a call or a cron command: <c>Alarm(id=7,
    /// severity='critical')</c>.</summary>
    public static bool IsInCall(ReadOnlySpan<byte> before)
    {
        // inside a Ruby object: #<Name key=value>
        if (before.LastIndexOf("#<"u8) > before.LastIndexOf((byte)'>')) return true;
        var bracket = before.LastIndexOfAny("(){}"u8);
        if (bracket <= 0 || before[bracket] is (byte)')' or (byte)'}') return false;
        var name = before[..bracket].TrimEnd((byte)'(');
        return name.EndsWith(" CMD "u8) || (!name.IsEmpty && LevelWords.IsWordByte(name[^1]));
    }

    /// <summary>Whether a path, a command line or a sentence continues after the level's value.</summary>
    public static bool IsContinued(ReadOnlySpan<byte> after)
    {
        var next = after.TrimStart(" \"')"u8);
        var length = next.IndexOf((byte)' ');
        return after is [(byte)'/', ..] || IsOption(next)
            || (length > 0 && Classify(next[..length]).HasFlag(Cue.Continuation));
    }

    /// <summary>Whether the key=value pairs that contain the level key are part of a sentence or follow a command-line
    /// option, as in "Starting with port=80 level=debug".</summary>
    public static bool IsIntroduced(ReadOnlySpan<byte> before)
    {
        var lead = TrimPairs(before);
        var isDirect = lead.Length == before.Length;
        lead = lead.TrimEnd(" {"u8);
        if (IsOption(lead[(lead.LastIndexOf((byte)' ') + 1)..])) return true;

        // In a message about a failure, the key does state the line's level, as in "Failed to rotate log level=error"
        // and "Cannot load config: file=a level=error".
        var cues = FindCues(lead);
        var isFailure = cues.HasFlag(Cue.Failure);
        if (lead is [.., (byte)':']) return cues.HasFlag(Cue.Listing) && !isFailure;

        if (isFailure && lead.EndsWith(" to"u8)) return false; // a message can end with "to": "no server to connect to"
        var last = Classify(lead[(lead.LastIndexOfAny(WordEnds) + 1)..]);
        return last.HasFlag(Cue.Connective) || (isDirect && last.HasFlag(Cue.Qualifier) && !isFailure);
    }

    /// <summary>Whether the level key is in a command that a shell traces or a CI job prints: <c>+ export
    /// LEVEL=error</c>.</summary>
    public static bool IsInShellCommand(ReadOnlySpan<byte> before)
    {
        var message = TrimHeader(before);
        var isTraced = message is [(byte)'+', ..] && message.TrimStart((byte)'+') is [(byte)' ', ..];
        return isTraced || message.StartsWith("$ "u8) || before.TrimStart((byte)' ').SequenceEqual("export "u8);
    }

    /// <summary>Whether the whole message only reports a logging threshold: <c>Logging initialized (level:
    /// error)</c>.</summary>
    public static bool IsThreshold(ReadOnlySpan<byte> before, ReadOnlySpan<byte> sign, ReadOnlySpan<byte> after)
    {
        if (!sign.Contains((byte)':') || after.TrimEnd(" \"').\r"u8).Length > 0) return false;
        var message = TrimHeader(before).TrimEnd(" ,("u8);
        foreach (var word in message.Split((byte)' '))
            if (!Classify(message[word]).HasFlag(Cue.Logging)) return false;
        return true;
    }

    /// <summary>Whether the level key is in braces in the middle of a sentence: <c>Routing alerts {severity=critical}
    /// to the pager</c>.</summary>
    public static bool IsInSelector(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after)
    {
        var lead = before[..(before.LastIndexOf((byte)'{') + 1)];
        var end = after.IndexOf("} "u8);
        if (end < 0 || lead is not [.., >= (byte)'a' and <= (byte)'z', (byte)' ', (byte)'{']) return false;
        var next = after[(end + 2)..];
        var goesOn = next.StartsWith("to "u8) || next.StartsWith("from "u8) || next.StartsWith("via "u8);
        return goesOn && !FindCues(lead).HasFlag(Cue.Failure);
    }

    /// <summary>Removes a prefix such as <c>web shop[1]:</c> or <c>api-1 |</c>, and a timestamp.</summary>
    private static ReadOnlySpan<byte> TrimHeader(ReadOnlySpan<byte> text)
    {
        var end = Math.Max(text.IndexOf("]: "u8) + 1, text.IndexOf("| "u8));
        if (end > 0) text = text[(end + 1)..];
        text = text.TrimStart((byte)' ');
        while (text is [>= (byte)'0' and <= (byte)'9', ..])
        {
            var word = text[..(text.IndexOf((byte)' ') + 1)];
            if (!word.ContainsAny("-/:"u8)) break;
            text = text[word.Length..];
        }

        return text;
    }

    private static bool IsOption(ReadOnlySpan<byte> text) =>
        text is [(byte)'-', ..] && text.TrimStart((byte)'-') is [>= (byte)'a' and <= (byte)'z', ..];

    /// <summary>Removes <c>key=value</c> and <c>key: value,</c> from the end.</summary>
    private static ReadOnlySpan<byte> TrimPairs(ReadOnlySpan<byte> text)
    {
        while (true)
        {
            var pair = text.TrimEnd(" ,;"u8);
            var hasComma = text[pair.Length..].Contains((byte)',');
            if (pair is [.., (byte)'"' or (byte)'\'']) pair = pair[..(pair[..^1].LastIndexOf(pair[^1]) + 1)];
            var start = pair.LastIndexOf((byte)' ') + 1;
            if (pair[start..].Contains((byte)'=') && !IsOption(pair[start..]))
                text = pair[..start];
            else if (hasComma && pair[..start].EndsWith(": "u8))
                text = pair[..(pair[..(start - 1)].LastIndexOf((byte)' ') + 1)];
            else
                return text;
        }
    }

    private static Cue FindCues(ReadOnlySpan<byte> text)
    {
        var cues = Cue.None;
        for (var at = 0; at < text.Length;)
        {
            var start = at;
            while (at < text.Length && LevelWords.IsWordByte(text[at])) at++;
            if (at == start) at = LevelWords.SkipQuoted(text, at) + 1;
            else cues |= Classify(text[start..at]);
        }

        return cues;
    }

    private static Cue Classify(ReadOnlySpan<byte> word)
    {
        Span<char> lower = stackalloc char[WordBytesMax];
        if (Ascii.ToLower(word, lower, out var length) != OperationStatus.Done) return Cue.None;
        return lower[..length] switch
        {
            "select" or "update" or "insert" or "delete" => Cue.Statement,
            "where" or "having" or "when" or "from" => Cue.Clause | Cue.Connective,
            "set" => Cue.Clause | Cue.Qualifier,
            "and" or "or" or "is" or "are" or "was" or "were" or "has" or "have" => Cue.Connective | Cue.Continuation,
            "with" or "without" or "using" or "at" or "to" or "for" or "of" or "by" or "as" or "if" or "unless"
                or "the" or "its" or "uses" or "matching" or "setting" or "below" or "above" => Cue.Connective,
            "log" or "logging" or "logger" => Cue.Qualifier | Cue.Logging,
            "syslog" or "debug" or "console" or "output" or "initialized" or "initialised" or "enabled" => Cue.Logging,
            "default" or "minimum" or "min" or "maximum" or "max" or "current"
                or "effective" or "new" or "highest" or "verbosity" or "battery" or "threat" or "risk" or "alert"
                or "alarm" or "incident" or "use" or "pass" or "try" or "marked" or "tagged" => Cue.Qualifier,
            "env" => Cue.Qualifier | Cue.Listing,
            "in" => Cue.Continuation,
            "config" or "configuration" or "configured" or "settings" or "options" or "parameters" or "params"
                or "arguments" or "args" or "flags" or "environment" or "filter" or "filters" or "defaults"
                or "search" or "sinks" or "handlers" or "appenders" => Cue.Listing,
            "failed" or "failure" or "cannot" or "not" or "unable" or "invalid" or "missing" or "denied" or "refused"
                or "no" => Cue.Failure,
            _ => Cue.None,
        };
    }
}
