using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Writers;

public sealed class IgnoredSettingsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-roles-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Provokes("destination.client_ignored")]
    public async Task Each_role_reports_the_settings_that_it_ignores_at_join_and_in_status()
    {
        string[] expected =
            ["destination.ignored_on_writer", "destination.tenant_ignored", "destination.client_ignored"];
        await using var sink = await LokiSink.StartAsync();
        var (file, address) = ($"{_folder}/both.alloy", $"127.0.0.1:{LoopbackPort.Pick()}");
        await File.WriteAllTextAsync($"{_folder}/token", "t");
        await File.WriteAllTextAsync(file, $$"""
            local.file "token" { filename = "{{_folder}}/token" }
            loki.write "default" {
              external_labels = {site = "a"}
              endpoint {
                url          = "{{sink.PushUrl}}"
                tenant_id    = "payroll"
                bearer_token = local.file.token.content
              }
            }
            otelcol.exporter.otlphttp "default" {
              client { endpoint = "http://{{sink.PushUrl.Authority}}" }
            }
            """);

        var created = await WeirCommand.RunProgramAsync(
            FleetNode.OrdinaryBuild,
            "cluster", "create", file, "--no-start", $"--storage.path={_folder}/w", $"--cluster.listen-addr={address}",
            $"--cluster.advertise-addr={address}", $"--cluster.actor-port={LoopbackPort.Pick()}");
        await using var writer = WeirProcess.RunAs(
            FleetNode.OrdinaryBuild, _folder, "run", file, $"--storage.path={_folder}/w",
            "--server.http.listen-addr=127.0.0.1:0");
        await writer.SaidAsync("this node is a writer");
        var token = (await WeirCommand.RunAsync("cluster", "token", $"--storage.path={_folder}/w")).Output.Trim();
        var hostFile = $"{_folder}/host.alloy";
        await File.WriteAllTextAsync(hostFile, (await File.ReadAllTextAsync(file)).Replace("payroll", "shop"));
        var joined = await WeirCommand.RunAsync(
            "cluster", "join", token, hostFile, "--no-start", $"--storage.path={_folder}/h");
        await using var host = WeirProcess.Start(hostFile, $"{_folder}/h");

        Assert.Contains(expected[0], created.Errors);
        Assert.Contains("tenant_id = \"shop\"", joined.Errors);
        Assert.Contains(expected[2], joined.Errors);
        var admin = (await writer.AddressAsync()).Authority;
        await Eventually.SeeAsync(
            "the warnings", () => WeirCommand.RunAsync("status", "--addr", admin),
            status => expected.All(status.Output.Contains));
    }
}
