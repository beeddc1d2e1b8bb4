using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Real users call a node that listens on loopback without a token. The node sees the test's own user
/// database.</summary>
[Needs(Need.Root, Need.Namespaces, Need.Curl)]
public sealed class LocalUserTests : SinkTrial
{
    private const int Root = 0, NodeUser = 12345, Stranger = 12346, Administrator = 12347, WeirMember = 12348;
    private const int Nobody = 65534;
    private const string Logs = "/api/v1/components";

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("127.0.0.1", "[::ffff:127.0.0.1]")]
    [InlineData("[::1]", "[::1]")]
    public async Task Root_the_nodes_user_and_members_of_the_groups_get_in(string listener, string dialled)
    {
        await using var weir = StartAs(NodeUser, [], RunArguments(listener));
        var url = $"http://{dialled}:{(await weir.AddressAsync()).Port}{Logs}";

        Assert.Equal("200 200 200 200", await AskAsync(url, Root, NodeUser, Administrator, WeirMember));
        Assert.Equal("401 401", await AskAsync(url, Stranger, Nobody));
    }

    [Fact]
    public async Task A_stranger_checks_the_health_but_reads_no_line_without_the_token()
    {
        const string Line = "passwd-payroll";
        var log = Configure($"{Line}\n", "app.log");
        File.SetUnixFileMode(log, (UnixFileMode)0b110_100_100);
        // The missing file stands for any text of a problem, which could as well quote a line.
        var configuration = $$"""
            loki.source.file "app" {
              targets    = [{__path__ = "{{log}}"}, {__path__ = "{{Folder}}/private/{{Line}}"}]
              forward_to = [loki.write.out.receiver]
            }
            loki.write "out" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """;
        Directory.CreateDirectory($"{Folder}/private", (UnixFileMode)0b111_000_000);
        await using var weir = StartAs(NodeUser, [], [.. RunArguments(text: configuration), "--store.copy=1d"]);
        var address = await weir.AddressAsync();
        await Eventually.SeeAsync("the line", () => WeirAsync(Root, "logs"), said => said.Output.Contains(Line));
        await Eventually.SeeAsync("the problem", () => WeirAsync(Root, "status", "--check"),
            said => said.Output.Contains(Line));

        var check = (await WeirAsync(Stranger, "status", "--check")).Expect(1, "sudo weir status");
        var health = await RunAsync(Stranger, "curl", "-s", $"{address}-/healthy");
        Assert.DoesNotContain(Line, check + health.Output, StringComparison.Ordinal);
        Assert.Contains("loki.source.file.app", health.Output, StringComparison.Ordinal);
        (await WeirAsync(Stranger, "reload")).Expect(0);
        (await WeirAsync(Stranger, "logs")).Expect(2, "with sudo", $"cat {Data}/spool/ui-token-1");
        (await RunAsync(Stranger, "cat", $"{Data}/spool/ui-token-1")).Expect(1);
        var token = Configure(await File.ReadAllTextAsync($"{Data}/spool/ui-token-1"), "token");
        File.SetUnixFileMode(token, (UnixFileMode)0b110_100_100);
        (await WeirAsync(Stranger, "logs", "--token-file", token)).Expect(0, Line);

        Task<CommandResult> WeirAsync(int user, params string[] arguments) =>
            RunAsync(user, [WeirProcess.Binary, .. arguments, "--addr", address.Authority]);
    }

    [Fact]
    public async Task A_container_with_the_hosts_network_does_not_trust_the_groups_of_its_image()
    {
        await using var weir = StartAs(NodeUser, ["env", "KUBERNETES_SERVICE_HOST=127.0.0.1"], RunArguments());
        var url = $"http://{(await weir.AddressAsync()).Authority}{Logs}";

        Assert.Equal("200 200 401 401", await AskAsync(url, Root, NodeUser, Administrator, Stranger));
    }

    /// <param name="inside">The node's user in its namespace.</param>
    /// <param name="statuses">For that user, root and a stranger.</param>
    [Theory]
    [InlineData(Root, "200 401 401")]
    [InlineData(Nobody, "401 401 401")] // the kernel reports all other users as this one too
    public async Task In_a_user_namespace_users_from_outside_are_strangers(int inside, string statuses)
    {
        await using var weir = StartAs(
            NodeUser, ["unshare", $"--map-user={inside}", $"--map-group={inside}"], RunArguments());
        var address = await weir.AddressAsync();

        Assert.Equal(statuses, await AskAsync($"http://{address.Authority}{Logs}", NodeUser, Root, Stranger));
        var command = await Machine.RunAsync([.. Become(NodeUser), "unshare", $"--map-user={inside}",
            WeirProcess.Binary, "lanes", "--addr", address.Authority]);
        command.Expect(0);
    }

    [Fact]
    public async Task The_configuration_server_has_the_same_rule()
    {
        Directory.CreateDirectory($"{Folder}/configs", (UnixFileMode)0b111_101_101);
        await using var server = StartAs(
            NodeUser, [], ["serve-config", "configs", "--server.http.listen-addr=127.0.0.1:0"]);
        var address = await server.AddressAsync();
        var fetch = $"{address}collector.v1.CollectorService/GetConfig";
        var token = (await File.ReadAllTextAsync($"{Data}/ui-token-1")).Trim();

        Assert.Equal("200 200 401", await AskAsync($"{address}api/v1/rollout", NodeUser, Administrator, Stranger));
        Assert.Equal("415 401", await AskAsync(fetch, NodeUser, Stranger));
        (await RunAsync(Stranger, "curl", "-sf", "--oauth2-bearer", token, $"{address}api/v1/rollout")).Expect(0);
    }

    private static string[] Become(int user) => ["setpriv", $"--reuid={user}", $"--regid={user}", "--clear-groups"];

    private static Task<CommandResult> RunAsync(int user, params string[] command) =>
        Machine.RunAsync([.. Become(user), "env", "no_proxy=*", .. command]);

    /// <returns>The status that each user gets.</returns>
    private static async Task<string> AskAsync(string url, params int[] users)
    {
        string[] curl = ["curl", "-gs", "-o", "/dev/null", "-w", "%{http_code}", "-H", "Host: localhost", url];
        var results = await Task.WhenAll(users.Select(user => RunAsync(user, curl)));
        return string.Join(' ', results.Select(result => result.Output));
    }

    private string[] RunArguments(string listener = "127.0.0.1", string text = "")
    {
        var path = Configure(text);
        File.SetUnixFileMode(path, (UnixFileMode)0b110_100_100);
        return ["run", path, $"--server.http.listen-addr={listener}:0"];
    }

    /// <param name="wrapper">A command that runs the node.</param>
    private WeirProcess StartAs(int user, string[] wrapper, string[] arguments)
    {
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
        Configure($"shop:x:{Stranger}:100::/:\nana:x:{Administrator}:100::/:\nbo:x:{WeirMember}:900::/:\n", "passwd");
        // The many members make the group's entry larger than the first buffer for it.
        var members = string.Join(',', Enumerable.Range(0, 2000).Select(number => $"member{number}"));
        Configure($"users:x:100:shop,ana\nsudo:x:27:{members},ana\nweir:x:900:\n", "group");
        // Without the files that Docker mounts, the node runs as on a host, even if the tests run in a container.
        return WeirProcess.RunAs("unshare", Folder,
        [
            "--mount", "sh", "-ec",
            "umount -q /etc/hostname /etc/hosts /etc/resolv.conf || true; "
            + "chmod 644 passwd group; mount --bind passwd /etc/passwd; mount --bind group /etc/group; "
            + $"install -d -o {user} -g {user} \"$0\"; exec \"$@\"",
            Data, .. Become(user), .. wrapper, WeirProcess.Binary, .. arguments, $"--storage.path={Data}",
        ]);
    }
}
