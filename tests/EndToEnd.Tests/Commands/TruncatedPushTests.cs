using System.IO.Compression;
using System.Net;
using System.Text;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>A setting of the runtime detects truncated data, so it is tested on the binary that ships.</summary>
public sealed class TruncatedPushTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-truncated-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_truncated_body_is_refused_whole_and_a_complete_one_arrives()
    {
        await using var loki = await LokiSink.StartAsync();
        await File.WriteAllTextAsync($"{_folder}/config.alloy", $$"""
            loki.source.api "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = 0
              }
              labels     = {job = "upload"}
              forward_to = [loki.write.out.receiver]
            }
            loki.write "out" {
              endpoint { url = "{{loki.PushUrl}}" }
            }
            """);
        await using var weir = WeirProcess.Start($"{_folder}/config.alloy", $"{_folder}/data");
        var url = new Uri(await weir.ListenerAsync("loki.source.api.in"), "/loki/api/v1/raw");
        string[] lines = [.. Enumerable.Range(0, 2000).Select(number => $"order {number}")];

        foreach (var encoding in (string[])["gzip", "deflate"])
        {
            var whole = Compress("cut\n" + string.Join('\n', lines), encoding);
            Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(url, whole[..(whole.Length / 2)], encoding));
            Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(url, whole[..^1], encoding));
        }

        byte[] twoMembers = [.. Compress($"{lines[0]}\n", "gzip"), .. Compress(string.Join('\n', lines[1..]), "gzip")];
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(url, twoMembers, "gzip"));

        await loki.WaitAsync(lines.Length, Eventually.Patience);
        Assert.Equal(lines, loki.Arrivals.Select(arrival => arrival.Line));
    }

    private static byte[] Compress(string text, string encoding)
    {
        using var packed = new MemoryStream();
        using (Stream stream = encoding == "gzip"
            ? new GZipStream(packed, CompressionMode.Compress) : new ZLibStream(packed, CompressionMode.Compress))
            stream.Write(Encoding.UTF8.GetBytes(text));
        return packed.ToArray();
    }

    private static async Task<HttpStatusCode> PostAsync(Uri url, byte[] body, string encoding)
    {
        using var client = new HttpClient();
        using var content = new ByteArrayContent(body);
        content.Headers.ContentType = new("text/plain");
        content.Headers.ContentEncoding.Add(encoding);
        using var answer = await client.PostAsync(url, content);
        return answer.StatusCode;
    }
}
