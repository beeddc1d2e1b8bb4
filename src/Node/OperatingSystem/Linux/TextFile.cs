using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Reads a whole configuration file.</summary>
internal static class TextFile
{
    /// <summary>The size limit of a file, in bytes. It is twice the parser's limit, because a character takes two bytes
    /// in a file that is saved as UTF-16.</summary>
    public const int BytesMax = 2 * SourceFile.LengthMax;

    private const int BufferBytes = 64 * 1024;

    /// <exception cref="IOException">The file cannot be read, or is too large.</exception>
    /// <exception cref="UnauthorizedAccessException">This user may not read the file.</exception>
    public static SourceFile Read(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return Read(path, file);
    }

    /// <inheritdoc cref="Read(string)"/>
    public static SourceFile ReadStandardInput()
    {
        using var input = Console.OpenStandardInput();
        return Read("standard input", input);
    }

    /// <inheritdoc cref="Read(string)"/>
    public static SourceFile Read(string name, Stream stream)
    {
        using var content = new MemoryStream();
        var buffer = new byte[BufferBytes];
        for (int read; (read = stream.Read(buffer)) > 0;)
        {
            if (content.Length + read > BytesMax)
            {
                throw new IOException(
                    $"the text exceeds the configuration size limit of {SourceFile.LengthMax >> 20} MiB");
            }

            content.Write(buffer, 0, read);
        }

        return SourceFile.Decode(name, content.GetBuffer().AsSpan(0, (int)content.Length));
    }
}
