using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>An error text of the operating system in a message.</summary>
/// <param name="Hash">A hash of the text; 0 if the message has no such text.</param>
internal readonly record struct SystemText(int Start, int Words, ulong Hash);

/// <summary>Finds the error texts of <c>strerror</c> and of the DNS resolver. They name a cause even when they appear
/// in the middle of variable data.</summary>
internal static class SystemTexts
{
    private static readonly string[] Texts =
    [
        "no space left on device", "disk quota exceeded", "read-only file system", "input/output error",
        "permission denied", "operation not permitted", "no such file or directory", "no such device",
        "no such process", "too many open files", "cannot allocate memory", "out of memory", "file too large",
        "file name too long", "file exists", "is a directory", "not a directory", "directory not empty",
        "device or resource busy", "text file busy", "stale file handle", "bad file descriptor",
        "invalid cross-device link", "too many levels of symbolic links", "structure needs cleaning",
        "exec format error", "argument list too long", "resource temporarily unavailable", "broken pipe",
        "connection refused", "connection reset by peer", "connection timed out", "no route to host",
        "network is unreachable", "network is down", "host is down", "address already in use",
        "cannot assign requested address", "no buffer space available", "transport endpoint is not connected",
        "name or service not known", "temporary failure in name resolution", "no such host",
    ];

    private static readonly SearchValues<string> Search =
        SearchValues.Create(Texts, StringComparison.OrdinalIgnoreCase);

    /// <summary>Finds the first error text in the message. Allocates nothing.</summary>
    /// <param name="message">A few KiB at most.</param>
    public static SystemText Find(ReadOnlySpan<byte> message)
    {
        Span<char> characters = stackalloc char[message.Length];
        Encoding.Latin1.GetChars(message, characters);
        var start = characters.IndexOfAny(Search);
        if (start < 0) return default;
        foreach (var text in Texts)
        {
            if (characters[start..].StartsWith(text, StringComparison.OrdinalIgnoreCase))
                return new SystemText(start, text.AsSpan().Count(' ') + 1, ErrorKindId.Of(text, 0));
        }

        return default;
    }
}
