using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class FleetHostCheckTests(ITestOutputHelper output) : IDisposable
{
    private readonly WebhookSink _receiver = new();

    public void Dispose() => _receiver.Dispose();

    [Fact]
    public Task A_small_file_system_that_fills_and_empties_is_one_message_each_way_by_the_writers_threshold() =>
        TrialFleet.TryAsync(output, FillAndEmptyAsync);

    private async Task FillAndEmptyAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 1);
        var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
        var small = Directory.CreateDirectory($"{fleet.Folder}/small").FullName;
        // A mount namespace of its own, because the nodes of other tests would find the file system too.
        await File.WriteAllTextAsync($"{small}.sh", $"""
            #!/bin/sh
            exec unshare --mount sh -ec 'mount -t tmpfs -o size=400k small {small}
              head -c $(($(cat {small}.percent) * 4096)) /dev/zero > {small}/filler
              exec "$@"' sh {host.Program} "$@"
            """);
        File.SetUnixFileMode($"{small}.sh", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        host.Program = $"{small}.sh";
        await File.WriteAllTextAsync($"{small}.percent", "75");
        writer.Machine.LetOut(_receiver.Port);
        writer.Configuration += $$"""
            alerting {
              host_checks { disk_percent = 70 }
              receiver {
                name  = "ops"
                type  = "webhook"
                url   = "{{_receiver.Url}}"
                match = {mount = "{{small}}"}
              }
            }

            """;
        await fleet.StartAsync(writers: 1, hosts: 1);
        await ReceivedAsync(1);

        await host.StopAsync();
        await writer.StopAsync();
        await File.WriteAllTextAsync($"{small}.percent", "65");
        await writer.StartAsync();
        await host.StartAsync();
        await Eventually.SeeAsync("the new figure", () => writer.GetAsync("/api/v1/alerts"), answer => answer.IsOk
            && $"{JsonNode.Parse(answer.Text)!["alerts"]}".Contains("is 65 % full", StringComparison.Ordinal));
        await host.StopAsync();
        await File.WriteAllTextAsync($"{small}.percent", "5");
        await host.StartAsync();
        await ReceivedAsync(2);

        Assert.Equal(["firing DiskSpaceLow", "resolved DiskSpaceLow"], _receiver.Events);
        Assert.Equal(host.Name, $"{_receiver.Calls[0].Json["commonLabels"]!["node"]}");
    }

    private Task<int> ReceivedAsync(int messages) => Eventually.SeeAsync(
        $"{messages} messages", () => Task.FromResult(_receiver.Calls.Count), count => count >= messages);
}
