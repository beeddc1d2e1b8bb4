using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Connections;

public sealed class PathPrefixTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-prefix-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_prefix_of_a_Promtail_file_adds_routes_with_the_same_access_rules()
    {
        await File.WriteAllTextAsync($"{_folder}/token", new string('t', 40));
        await File.WriteAllTextAsync($"{_folder}/promtail.yaml", $$"""
            server: {http_path_prefix: /promtail}
            positions: {filename: {{_folder}}/positions.yaml}
            clients: [{url: "http://127.0.0.1:{{LoopbackPort.Pick()}}/loki/api/v1/push"}]
            """);
        await using var weir = WeirProcess.Start(
            $"{_folder}/promtail.yaml", $"{_folder}/storage", $"--server.http.token-file={_folder}/token");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };

        int[] anonymous = [await GetAsync("ready"), await GetAsync("config"), await GetAsync("api/v1/lanes")];
        client.DefaultRequestHeaders.Authorization = new("Bearer", new string('t', 40));

        Assert.Equal([200, 401, 401], anonymous);
        Assert.Equal(200, await GetAsync("config"));

        async Task<int> GetAsync(string path)
        {
            using var plain = await client.GetAsync(path);
            using var prefixed = await client.GetAsync($"promtail/{path}");
            Assert.Equal(plain.StatusCode, prefixed.StatusCode);
            return (int)prefixed.StatusCode;
        }
    }
}
