using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Weir.Node.Tests;

internal static class TruncatedGzip
{
    /// <summary>Answers with a complete HTTP response, whose gzip body lacks its last byte.</summary>
    public static async Task AnswerAsync(HttpContext context, string text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress)) gzip.Write(Encoding.UTF8.GetBytes(text));
        context.Response.StatusCode = StatusCodes.Status200OK;
        context.Response.Headers.ContentEncoding = "gzip";
        await context.Response.Body.WriteAsync(packed.ToArray().AsMemory(..^1));
    }
}
