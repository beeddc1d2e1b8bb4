using System.Net.Sockets;
using Weir.EndToEnd.Tests.Journal;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Node.Operate.Configuration;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>The rows of the fault matrix that need real permissions. The node runs as another user, and sees the test's
/// folders as /var/log and /var/run.</summary>
[Needs(Need.Root, Need.Namespaces)]
public sealed class OrdinaryUserTests : SinkTrial
{
    private const UnixFileMode Open = (UnixFileMode)0b111_101_101, Private = (UnixFileMode)0b111_000_000;

    [Theory]
    [InlineData("open.log secret.log", "file.skipped")]
    [InlineData("secret.log", "file.skipped")]
    [InlineData("secret.txt", "file.no_match")]
    [Provokes("docker.socket_denied")]
    public async Task The_built_in_configuration_has_only_notes(string files, string note)
    {
        using var docker = Prepare(files.Split(' '));

        await using var weir = StartAsUser();

        if (note == "file.skipped") await weir.SaidAsync("/var/log/secret.log");
        await UntilAsync(weir, "status", 0, note, "docker.socket_denied");
        await UntilAsync(weir, "status --check", 0);
        Assert.DoesNotContain("msg=unhealthy", weir.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret.log", "file.skipped")]
    [InlineData("secret.txt", "file.no_match")]
    public async Task The_export_of_the_built_in_configuration_has_the_same_notes(string file, string note)
    {
        using var docker = Prepare(file);
        var export = BuiltInConfiguration.ComposeExport(_ => null, _ => false, Sink.PushUrl, needsToken: false);
        var path = Configure(export, "export.alloy");
        File.SetUnixFileMode(path, Open);

        await using var weir = StartAsUser(path);

        await UntilAsync(weir, "status", 0, note);
        await UntilAsync(weir, "status --check", 0);
    }

    [Fact]
    [Needs(Need.JournalRemote)]
    [Provokes("journal.denied")]
    public async Task What_the_configuration_names_is_a_problem_until_it_is_readable()
    {
        using var docker = Prepare("open.log", "secret.log", "secret.txt", "private/a.log");
        await JournalExport.StoreAsync(
            Configure(JournalExport.Entry(1, TimeSpan.Zero, "MESSAGE=a"), "export"), $"{Folder}/log/private/a.journal");
        const string Sources = """
            loki.echo "e" { }
            local.file_match "m" {
              path_targets = [{__path__ = "/var/log/**/*.log"}, {__path__ = "/var/log/private/*.log"}]
              sync_period  = "1s"
            }
            loki.source.file "found" {
              targets    = local.file_match.m.targets
              forward_to = [loki.echo.e.receiver]
            }
            loki.source.file "named" {
              targets    = [{__path__ = "/var/log/secret.txt"}]
              forward_to = [loki.echo.e.receiver]
            }
            prometheus.exporter.unix "u" {
              set_collectors = ["textfile"]
              textfile { directory = "/var/log/private" }
            }
            prometheus.scrape "s" {
              targets         = prometheus.exporter.unix.u.targets
              scrape_interval = "2s"
              scrape_timeout  = "2s"
              forward_to      = [prometheus.echo.e.receiver]
            }
            prometheus.echo "e" { }
            loki.source.journal "j" {
              path       = "/var/log/private"
              forward_to = [loki.echo.e.receiver]
            }

            """;
        await using var weir = StartAsUser(
            Configure(Sources + """discovery.docker "d" { host = "unix:///var/run/docker.sock" }"""));
        await UntilAsync(weir, "status --check", 1,
            "file.denied", "file.folder_unreadable", "journal.denied", "docker.socket_denied",
            "exporter.collector_denied");
        var findings = await UntilAsync(weir, "doctor", 1, "path-unreadable", "journal-access", "docker-socket");
        Assert.DoesNotContain("path-matches-nothing", findings, StringComparison.Ordinal);

        string[] denied = ["secret.txt", "private", "private/a.journal"];
        foreach (var name in denied) File.SetUnixFileMode($"{Folder}/log/{name}", Open);
        Configure(Sources);
        await UntilAsync(weir, "reload", 0);

        await UntilAsync(weir, "status", 0, "file.skipped");
        await UntilAsync(weir, "status --check", 0);
    }

    [Theory]
    [InlineData(false, "0", "chgrp -R systemd-journal /var/log")]
    [InlineData(true, "4321", "--group-add 4321")]
    [Needs(Need.JournalRemote)]
    public async Task Entries_of_a_denied_journal_file_arrive_once_it_is_readable(
        bool restarts, string group, string command)
    {
        using var docker = Prepare();
        Directory.Delete($"{Folder}/log/private");
        var system = await WriteJournalAsync("system", 1, 3, 5);
        (await Machine.RunAsync("chgrp", group, system)).Expect(0);
        File.SetUnixFileMode(await WriteJournalAsync("user-12345", 2, 4), Open);
        var configuration = Configure($$"""
            loki.source.journal "j" {
              path       = "/var/log"
              forward_to = [loki.write.w.receiver]
            }
            loki.write "w" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """);
        await using var first = StartAsUser(configuration);
        await Sink.WaitAsync(() => Sink.Count >= 2, Signals.Patience, () => "2 entries");
        Assert.Contains(command, await UntilAsync(first, "status --check", 1, "journal.denied"));

        if (restarts) await first.StopAsync();
        File.SetUnixFileMode(system, Open);
        if (!restarts)
        {
            await Sink.WaitAsync(() => Sink.Count >= 5, Signals.Patience, () => "5 entries");
            await first.StopAsync();
        }

        await WriteJournalAsync("system", 6);
        await using var second = StartAsUser(configuration);
        await Sink.WaitAsync(arrivals => arrivals.Any(one => one.Line == "6"), Signals.Patience, "the last entry");

        Assert.Equal(["1", "2", "3", "4", "5", "6"], Sink.Arrivals.Select(arrival => arrival.Line).Order());
        await UntilAsync(second, "status --check", 0);
    }

    private async Task<string> WriteJournalAsync(string name, params int[] numbers)
    {
        var path = $"{Folder}/log/{name}.journal";
        var entries = numbers.Select(
            number => JournalExport.Entry(number, TimeSpan.FromMinutes(10 - number), $"MESSAGE={number}"));
        await JournalExport.StoreAsync(Configure(string.Concat(entries), "export"), path);
        return path;
    }

    private static async Task<string> UntilAsync(WeirProcess weir, string command, int exit, params string[] codes)
    {
        string[] arguments = [.. command.Split(' '), "--addr", (await weir.AddressAsync()).Authority];
        var (_, output, _) = await Eventually.SeeAsync(
            $"exit code {exit} with {string.Join(", ", codes)}", () => WeirCommand.RunAsync(arguments),
            result => result is var (status, text, _) && status == exit
                && codes.All(code => text.Contains($"[{code}]", StringComparison.Ordinal)));
        return output;
    }

    /// <returns>A socket that only root may open.</returns>
    private Socket Prepare(params string[] logs)
    {
        File.SetUnixFileMode(Folder, Open);
        Directory.CreateDirectory($"{Folder}/log").CreateSubdirectory("private").UnixFileMode = Private;
        foreach (var name in logs)
            File.SetUnixFileMode(Configure("a line\n", $"log/{name}"), name[0] == 's' ? Private : Open);
        var path = $"{Directory.CreateDirectory($"{Folder}/run")}/docker.sock";
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        File.SetUnixFileMode(path, Private);
        return socket;
    }

    private WeirProcess StartAsUser(params string[] configuration) => WeirProcess.RunAs("unshare", Folder,
    [
        "--mount", "sh", "-ec",
        "mount --bind log /var/log; mount --bind run /var/run; install -d -o 12345 \"$0\"; "
        + "unset DOCKER_HOST WEIR_LOKI_URL; exec setpriv --reuid=12345 --regid=12345 --clear-groups \"$@\"",
        Data, WeirProcess.Binary, "run", .. configuration, $"--storage.path={Data}",
        "--server.http.listen-addr=127.0.0.1:0",
    ]);
}
