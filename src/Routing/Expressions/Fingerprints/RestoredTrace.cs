using System.Buffers;
using Weir.Protocol.Collections;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Rewrites a Python or Node.js stack trace from a logger's own layout into the form that the runtime prints.
/// The trace can be in a box drawn by Rich, have frames marked by Loguru, or lie in a printed object or in a field at
/// any depth. Memory is rented only if a trace is found.</summary>
internal ref struct RestoredTrace
{
    private const int BytesMax = EntryJoiner.BytesMax;

    /// <summary>The bytes that can stand between two frames: line breaks, and the quotes, signs and indentation of a
    /// list or a string.</summary>
    private static readonly SearchValues<byte> FrameGap = SearchValues.Create(" \t\r\n\"'`,+"u8);

    private byte[]? _rented;
    private int _length;

    /// <param name="entry">The entry, without ANSI colours.</param>
    public RestoredTrace(ReadOnlySpan<byte> entry)
    {
        var isPython = entry.IndexOf(LoggerLayouts.TracebackHeading) >= 0;
        if (!isPython && entry.IndexOf("    at "u8) < 0) return;
        // Decode escapes, except in a multi-line Python traceback, where a backslash belongs to the quoted source code.
        var isEscaped = !isPython || !entry.Contains((byte)'\n');
        using var unescaped = PlainText.Unescape(isEscaped ? entry : default);
        if (isPython) RestorePython(isEscaped ? unescaped.Bytes : entry);
        else RestoreNode(unescaped.Bytes);
    }

    /// <summary>The restored trace; empty if the entry has none.</summary>
    public readonly ReadOnlySpan<byte> Text => _rented.AsSpan(0, _length);

    public readonly void Dispose()
    {
        if (_rented is not null) BufferPool.Return(_rented);
    }

    private void RestorePython(scoped ReadOnlySpan<byte> entry)
    {
        var margin = -1; // the indentation of the current traceback's heading; -1 outside a traceback
        var isAfterFrame = false;
        foreach (var range in entry.Split((byte)'\n'))
        {
            var line = entry[range].TrimEnd(" \r"u8);
            var text = LoggerLayouts.IsMarkedFrame(line) ? line[2..] : line.TrimStart(" \t"u8);
            var indent = line.Length - text.Length;
            if (text.IndexOf(LoggerLayouts.TracebackHeading) >= 0)
            {
                AddLine(LoggerLayouts.TracebackHeading, ":"u8);
                margin = indent;
            }
            else if (margin < 0) continue;
            else if (LoggerLayouts.IsInBox(text)) RestoreBoxedFrame(text["│"u8.Length..]);
            else if (StackTraces.IsPythonFrame(text)) AddLine("  "u8, text);
            else if (indent <= margin && StackTraces.IsPythonException(text))
            {
                AddLine(default, text);
                margin = -1;
            }
            else if (isAfterFrame) AddLine("    "u8, text);

            isAfterFrame = StackTraces.IsPythonFrame(text);
        }
    }

    /// <summary>Converts one row of the box that Python's Rich library draws to a normal traceback line. Rich writes a
    /// frame as <c>/app/shop.py:6 in pay</c>, and marks its source line with an arrow.</summary>
    private void RestoreBoxedFrame(scoped ReadOnlySpan<byte> row)
    {
        var text = (row.EndsWith("│"u8) ? row[..^"│"u8.Length] : row).Trim((byte)' ');
        var position = text.IndexOf(".py:"u8);
        var function = text.IndexOf(" in "u8);
        if (text.StartsWith("❱"u8)) AddLine("    "u8, text.TrimStart("❱│ 0123456789"u8));
        else if (position > 0 && function > position && function == text.IndexOf((byte)' '))
        {
            Add("  File \""u8);
            Add(text[..position]);
            AddLine(".py\","u8, text[function..]);
        }
    }

    private void RestoreNode(scoped ReadOnlySpan<byte> entry)
    {
        var first = entry.IndexOf("    at "u8);
        var exception = first < 0 ? default : FindNodeException(entry[..first]);
        if (exception.IsEmpty) return;
        // Add the prefix "Uncaught ", so that the trace parser reads a class of any name as an exception.
        AddLine("Uncaught "u8, exception);
        for (var rest = entry[first..].TrimStart((byte)' '); rest.StartsWith("at "u8);)
        {
            var length = rest.IndexOfAny("\r\n\"'`"u8);
            if (length < 0) length = rest.Length;
            AddLine("    "u8, rest[..length].TrimEnd((byte)','));
            var gap = rest[length..].IndexOfAnyExcept(FrameGap);
            rest = gap < 0 ? default : rest[(length + gap)..];
        }
    }

    /// <param name="head">The text before the first frame.</param>
    /// <returns>Empty if the exception is in the log line itself, which the title quotes anyway.</returns>
    private static ReadOnlySpan<byte> FindNodeException(ReadOnlySpan<byte> head)
    {
        var key = Math.Max(head.LastIndexOf("tack\":"u8), head.LastIndexOf("tack: "u8));
        var start = key >= 0 ? key : head.TrimEnd(" \r\n"u8).LastIndexOfAny((byte)'\n', (byte)'{');
        for (var at = start + 1; start >= 0 && at < head.Length; at++)
        {
            if (!char.IsAsciiLetterUpper((char)head[at]) || !FrameGap.Contains(head[at - 1])) continue;
            var text = head[at..];
            var after = text[StackTraces.TakeName(text).Length..];
            if (!after.StartsWith(": "u8) && !after.StartsWith(" [E"u8)) continue;
            var length = text.IndexOfAny((byte)'\r', (byte)'\n');
            if (length < 0) length = text.LastIndexOf("\","u8); // the stack is a JSON array of lines
            return length < 0 ? text : text[..length];
        }

        return default;
    }

    private void AddLine(scoped ReadOnlySpan<byte> start, scoped ReadOnlySpan<byte> rest)
    {
        Add(start);
        Add(rest);
        Add("\n"u8);
    }

    private void Add(scoped ReadOnlySpan<byte> text)
    {
        _rented ??= BufferPool.Rent(BytesMax);
        if (text.TryCopyTo(_rented.AsSpan(_length..BytesMax))) _length += text.Length;
    }
}
