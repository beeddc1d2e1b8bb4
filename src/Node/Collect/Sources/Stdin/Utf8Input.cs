using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Collect.Sources.Stdin;

/// <summary>Applies the byte order mark of piped input, as for a log file. PowerShell, for example, writes UTF-16.
/// <see cref="StreamReader"/> cannot do this, because it may wait for more input while it holds whole lines.</summary>
internal static class Utf8Input
{
    /// <summary>Waits for the first bytes.</summary>
    /// <returns>A stream that reads the input as UTF-8 without the mark, and leaves the input open.</returns>
    public static async Task<Stream> OpenAsync(Stream input, int bufferBytes, CancellationToken cancel)
    {
        var reader = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: bufferBytes, leaveOpen: true));
        for (;;)
        {
            var read = await reader.ReadAsync(cancel);
            var head = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, TextFormat.MarkBytesMax)).ToArray();
            // Wait for more bytes, unless a short first line is already complete.
            if (head.Length < TextFormat.MarkBytesMax && !read.IsCompleted && head is not [.., (byte)'\n'])
            {
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            var format = TextFormat.FindMarked(head);
            reader.AdvanceTo(read.Buffer.GetPosition(format.MarkBytes));
            return format.Encoding is null ? reader.AsStream()
                : Encoding.CreateTranscodingStream(reader.AsStream(), format.Encoding, Encoding.UTF8);
        }
    }
}
