using System.Net;
using System.Net.Sockets;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

public sealed class ListenTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-listen-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("http_listen_port: PORT", "127.0.0.1")]
    [InlineData("{http_listen_address: 127.0.0.2, http_listen_port: PORT}", "127.0.0.2")]
    public async Task A_promtail_file_says_where_the_node_listens(string server, string address)
    {
        var port = FreePort(IPAddress.Parse(address));
        var file = WritePromtail(server.Replace("PORT", $"{port}", StringComparison.Ordinal));
        await using var weir = WeirProcess.Run(
            "run", file, "--config.format=promtail", "--storage.path", _folder.FullName);

        var listening = await weir.AddressAsync();

        Assert.Equal(new Uri($"http://{address}:{port}"), listening);
        using var client = new HttpClient();
        Assert.Equal("ready\n", await client.GetStringAsync(new Uri(listening, "/ready")));
    }

    [Fact]
    public async Task The_command_line_goes_before_a_promtail_file()
    {
        var port = FreePort(IPAddress.Loopback);
        var file = WritePromtail($"http_listen_port: {port}");
        await using var weir = WeirProcess.Start(file, _folder.FullName, "--config.format=promtail");

        Assert.NotEqual(port, (await weir.AddressAsync()).Port);
    }

    [Theory]
    [InlineData("http://weir")]
    [InlineData("weir:12345")]
    [InlineData("weir, *")]
    public async Task An_allowed_host_that_is_none_is_refused_with_how_to_write_it(string hosts)
    {
        var (exitCode, _, errors) = await WeirCommand.RunAsync("run", "--server.http.allowed-hosts", hosts);

        Assert.Equal(2, exitCode);
        Assert.Contains("without a port, such as weir.example.com", errors, StringComparison.Ordinal);
    }

    private static int FreePort(IPAddress address)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(address, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private string WritePromtail(string server)
    {
        var path = Path.Combine(_folder.FullName, "promtail.yaml");
        File.WriteAllText(path, $$"""
            server:
              {{server}}
            clients:
              - url: http://127.0.0.1:9/loki/api/v1/push
            scrape_configs:
              - job_name: none
                static_configs:
                  - labels:
                      __path__: {{_folder.FullName}}/none.log
            """);
        return path;
    }
}
