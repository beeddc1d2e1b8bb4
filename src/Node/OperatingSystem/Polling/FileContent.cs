using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Polling;

/// <summary>Reads small files into memory.</summary>
internal static class FileContent
{
    /// <summary>The size limit. A larger file is unlikely to be a secret, a list or a module, and is
    /// rejected.</summary>
    public const int BytesMax = 16 * 1024 * 1024;

    /// <exception cref="ComponentException">The file cannot be read, or is too large.</exception>
    public static async ValueTask<string> ReadAsync(string path, CancellationToken cancel) =>
        TextDecoding.Decode(await ReadBytesAsync(path, cancel));

    /// <inheritdoc cref="ReadAsync(string, CancellationToken)"/>
    public static async ValueTask<SourceFile> ReadFileAsync(string path, CancellationToken cancel) =>
        SourceFile.Decode(path, await ReadBytesAsync(path, cancel));

    /// <summary>Reads a stream to its end.</summary>
    /// <param name="room">Can lower <see cref="BytesMax"/>.</param>
    /// <exception cref="ComponentException">The stream is too long.</exception>
    public static async ValueTask<byte[]> ReadAsync(
        string name, Stream stream, HeapRoom room, CancellationToken cancel)
    {
        var limit = room.Fit(BytesMax, MemoryCosts.TextByte);
        using var content = new MemoryStream(stream.CanSeek ? (int)Math.Min(stream.Length, limit.Value) : 0);
        var buffer = new byte[64 * 1024];
        int read;
        while ((read = await stream.ReadAsync(buffer, cancel)) > 0)
        {
            if (content.Length + read > limit.Value)
            {
                throw limit.IsLowered ? new ComponentException(limit.CreateFault($"bytes of {name}", "it is not read"))
                    : new ComponentException($"{name} has more than {BytesMax} bytes");
            }

            content.Write(buffer, 0, read);
        }

        return content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
    }

    private static async ValueTask<byte[]> ReadBytesAsync(string path, CancellationToken cancel)
    {
        try
        {
            await using var file = new FileStream(
                path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 4096, useAsync: true);
            return await ReadAsync(path, file, HeapRoom.OfProcess, cancel);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ComponentException($"{path} cannot be read: there is no such file");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ComponentException($"{path} cannot be read: {unreadable.Message}");
        }
    }
}
