using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Reads the small files of <c>/proc</c> and <c>/sys</c> into one reusable buffer.</summary>
/// <remarks>A returned span is valid until the next call. Not thread-safe.</remarks>
internal sealed partial class HostFiles
{
    private const int PathBytesMax = 4096; // PATH_MAX
    private const int FileBytesMax = 64 * 1024 * 1024; // /proc/net/tcp of a busy gateway has some 10 MiB
    private const int Interrupted = 4; // EINTR
    private const int OpenReadOnlyAndCloseOnExec = 0x80000;

    // Interns the names of devices, mounts and the like, which recur in every scrape.
    private readonly NameTable _names = new();
    private byte[] _content = new byte[16 * 1024];

    internal byte[] PathBuffer { get; } = new byte[PathBytesMax];

    /// <summary>The first file that could not be opened for lack of a permission, since this was set to null.
    /// </summary>
    public string? DeniedPath { get; set; }

    /// <summary>Reads a whole file.</summary>
    /// <returns>False if the file does not exist, or cannot be read now.</returns>
    /// <exception cref="InvalidDataException">The file exceeds the size limit.</exception>
    public bool TryRead(
        [InterpolatedStringHandlerArgument("")] ref PathText path, out ReadOnlySpan<byte> content)
    {
        content = default;
        var terminated = path.Terminated;
        if (terminated.IsEmpty) return false;
        var file = Open(in terminated[0], OpenReadOnlyAndCloseOnExec);
        if (file < 0)
        {
            if (AccessErrors.WasDenied) DeniedPath ??= ToText(terminated[..^1]);
            return false;
        }

        try
        {
            var length = ReadAll(file);
            if (length < 0) return false;
            content = _content.AsSpan(0, length);
            return true;
        }
        finally
        {
            _ = Close(file);
        }
    }

    /// <summary>Reads a kernel table, in which every line ends with a line break.</summary>
    /// <returns>False if the file does not exist, or cannot be read.</returns>
    /// <exception cref="InvalidDataException">The file ends in the middle of a line.</exception>
    public bool TryReadLines([InterpolatedStringHandlerArgument("")] ref PathText path, out TextFields lines)
    {
        var isThere = TryRead(ref path, out var content);
        if (content.Length > 0 && content[^1] != '\n')
        {
            throw new InvalidDataException(
                $"{Encoding.UTF8.GetString(path.Terminated[..^1])} ends in the middle of a line");
        }

        lines = new TextFields(content);
        return isThere;
    }

    /// <summary>Reads a file that holds one value, and trims whitespace.</summary>
    /// <returns>False if the file does not exist, is empty, or cannot be read now.</returns>
    public bool TryReadText(
        [InterpolatedStringHandlerArgument("")] ref PathText path, [NotNullWhen(true)] out string? text)
    {
        text = TryRead(ref path, out var content) ? ToText(content.Trim(" \t\r\n\0"u8)) : null;
        return !string.IsNullOrEmpty(text);
    }

    /// <summary>Reads a file that holds one number.</summary>
    /// <returns>False if the file does not exist, holds no number, or cannot be read now.</returns>
    public bool TryReadNumber([InterpolatedStringHandlerArgument("")] ref PathText path, out double number)
    {
        number = 0;
        return TryRead(ref path, out var content) && TextFields.TryParse(content.Trim(" \t\r\n\0"u8), out number);
    }

    /// <summary>Converts bytes to a string. Recurring names return the same instance.</summary>
    public string ToText(ReadOnlySpan<byte> text) => _names.Get(text);

    /// <summary>Lists the names in a folder, in ordinal order.</summary>
    /// <returns>Empty when there is no such folder, or it cannot be read.</returns>
    public static IReadOnlyList<string> List(string folder)
    {
        try
        {
            var names = new List<string>();
            foreach (var path in Directory.EnumerateFileSystemEntries(folder)) names.Add(Path.GetFileName(path));
            names.Sort(StringComparer.Ordinal);
            return names;
        }
        catch (Exception missing) when (missing is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <returns>The number of bytes read; -1 if the read fails, as for the speed of an unplugged network
    /// link.</returns>
    private int ReadAll(int file)
    {
        for (var length = 0; ;)
        {
            if (length == _content.Length)
            {
                if (length >= FileBytesMax) throw new InvalidDataException($"more than {FileBytesMax} bytes in a file");
                Array.Resize(ref _content, length * 2);
            }

            var read = Read(file, ref _content[length], _content.Length - length);
            if (read == 0) return length;
            if (read > 0) length += (int)read;
            else if (Marshal.GetLastPInvokeError() != Interrupted) return -1;
        }
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true)]
    private static partial int Open(in byte path, int flags);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint Read(int file, ref byte buffer, nint length);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int file);
}
