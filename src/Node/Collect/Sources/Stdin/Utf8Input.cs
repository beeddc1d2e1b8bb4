using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Collect.Sources.Stdin;

/// <summary>Converts piped input to UTF-8 without a byte order mark. PowerShell, for example, writes UTF-16.</summary>
internal static class Utf8Input
{
    /// <summary>Waits for the first bytes, and detects the encoding from them.</summary>
    /// <returns>A stream that reads the input, and leaves it open.</returns>
    public static async Task<Stream> OpenAsync(Stream input, int bufferBytes, CancellationToken cancel)
    {
        var reader = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: bufferBytes, leaveOpen: true));
        for (;;)
        {
            var read = await reader.ReadAsync(cancel);
            var head = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, TextDecoding.HeadBytes)).ToArray();
            // Wait for more bytes, unless a short first line is already complete.
            if (head.Length < TextDecoding.HeadBytes && !read.IsCompleted && head is not [.., (byte)'\n'])
            {
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            var encoding = TextDecoding.Detect(head, out var markBytes);
            reader.AdvanceTo(read.Buffer.GetPosition(markBytes));
            return encoding is UTF8Encoding
                ? reader.AsStream() : Encoding.CreateTranscodingStream(reader.AsStream(), encoding, Encoding.UTF8);
        }
    }
}
