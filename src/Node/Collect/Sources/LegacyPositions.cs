using System.Globalization;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>The parsed positions file of Promtail (offsets by path) or Alloy (offsets by path and labels). It also
/// holds the cursors of journals and containers, under their own keys.</summary>
/// <remarks>The parser is tolerant: it skips lines that it does not understand, and records them in
/// <see cref="Damage"/>.</remarks>
public sealed class LegacyPositions
{
    /// <summary>Maximum size of a positions file. 100,000 entries take about 10 MB.</summary>
    private const long BytesMax = 64 * 1024 * 1024;

    private const string PathField = "path: ";

    private readonly Dictionary<string, long> _offsets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _entries = new(StringComparer.Ordinal);

    /// <summary>Why the file, or a line of it, could not be read. Null if there was no error.</summary>
    public string? Damage { get; private set; }

    /// <summary>The file could not be read for lack of permission. That is no damage: see <see cref="LegacyAccess"/>.
    /// </summary>
    internal bool IsDenied { get; private set; }

    /// <summary>When the file was last written, in Unix nanoseconds.</summary>
    internal long SavedAt { get; private set; }

    public int Count => _entries.Count;

    /// <summary>All entries of the file, by path or cursor name.</summary>
    public IEnumerable<KeyValuePair<string, string>> Entries => _entries;

    /// <returns>The path's offset, or null if the file has no entry for it.</returns>
    public long? Find(string path) => _offsets.TryGetValue(path, out var offset) ? offset : null;

    /// <param name="name">The entry's key in the file, such as <c>cursor-</c> followed by a container's id or a job's
    /// name.</param>
    /// <returns>The cursor, or null if the file has no such entry.</returns>
    public string? FindCursor(string name) => _entries.GetValueOrDefault(name);

    /// <summary>Reads the file, and logs a warning if it is damaged, or if systemd's <c>PrivateTmp</c> hides it. A
    /// missing file is not an error.</summary>
    /// <param name="host">The component on whose behalf the warnings are logged.</param>
    public static LegacyPositions Read(string file, IComponentHost host)
    {
        var positions = Read(file);
        if (positions.Damage is { } damage)
            host.Events.Log.Write(LogSeverity.Warn, host.Id, "the legacy positions file is damaged",
                new("file", file), new("reason", damage));
        if (PrivateTmp.OfProcess.Hides(file))
            host.Events.Log.Write(LogSeverity.Warn, host.Id, "systemd's PrivateTmp hides the legacy positions file",
                new("file", file), new("remedy", PrivateTmp.Remedy));
        return positions;
    }

    /// <summary>Reads the file. A missing file gives an empty result.</summary>
    public static LegacyPositions Read(string file)
    {
        var positions = new LegacyPositions();
        try
        {
            if (FileFacts.IsMissing(file)) return positions;
            // Read the modification time through a handle, so that it is that of the target if the path is a symbolic
            // link.
            using (var handle = File.OpenHandle(file, share: FileShare.ReadWrite))
                positions.SavedAt = UnixNanoseconds.Of(new DateTimeOffset(File.GetLastWriteTimeUtc(handle)));
            if (new FileInfo(file).Length > BytesMax) positions.Damage = $"it is longer than {BytesMax} bytes";
            else positions.Parse(File.ReadLines(file));
        }
        catch (IOException failed)
        {
            positions.Damage = failed.Message;
        }
        catch (UnauthorizedAccessException)
        {
            // Check that access is really denied, because .NET also throws this exception for a directory.
            positions.IsDenied = NativeFile.IsDenied(file);
        }

        return positions;
    }

    internal void Parse(IEnumerable<string> lines)
    {
        string? path = null; // the path of a multi-line key that awaits its value
        foreach (var line in lines)
        {
            var text = line.AsSpan().Trim();
            if (text.IsEmpty || text[0] == '#' || text is "positions:" or "positions: {}" or "---") continue;
            if (text.StartsWith("? "))
            {
                // "? " starts a complex YAML key. Alloy uses it for a path with labels, and Promtail for a path of more
                // than 128 bytes.
                var key = text[2..].Trim();
                path = Unquote(key.StartsWith(PathField) ? key[PathField.Length..] : key);
            }
            else if (path is not null)
            {
                if (!text.StartsWith(": ")) continue; // skip the key's labels, which may take several lines
                Add(path, text[2..], line);
                path = null;
            }
            else if (text.LastIndexOf(": ", StringComparison.Ordinal) is var colon and > 0)
                Add(Unquote(text[..colon]), text[(colon + 2)..], line);
            else Damage ??= $"cannot parse line: {line.Trim()}";
        }
    }

    private void Add(string path, ReadOnlySpan<char> value, string line)
    {
        var isNumber = long.TryParse(Unquote(value), NumberStyles.None, CultureInfo.InvariantCulture, out var offset);
        _entries[path] = Unquote(value);
        if (!isNumber)
        {
            if (!path.StartsWith('/')) return; // not an absolute path, so the value may be a cursor
            Damage ??= $"this line has no offset: {line.Trim()}";
            return;
        }

        // Alloy may store one path with several label sets. Use the lowest offset, so that no lines are skipped.
        path = AbsolutePath.Of(path);
        _offsets[path] = _offsets.TryGetValue(path, out var known) ? Math.Min(known, offset) : offset;
    }

    private static string Unquote(ReadOnlySpan<char> text)
    {
        text = text.Trim();
        var quoted = text.Length >= 2 && text[0] is '"' or '\'' && text[^1] == text[0];
        return (quoted ? text[1..^1] : text).ToString();
    }
}
