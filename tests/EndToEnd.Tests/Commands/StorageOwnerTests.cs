using System.Diagnostics;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

[Needs(Need.Root)]
public sealed class StorageOwnerTests : SinkTrial
{
    /// <summary>As after a first try as root.</summary>
    [Fact]
    public async Task A_storage_that_belongs_to_root_names_the_remedy_to_another_user()
    {
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
        Directory.CreateDirectory(Data, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);

        await using var weir = WeirProcess.RunAs(
            "setpriv", "/", "--reuid=12345", "--clear-groups", WeirProcess.Binary, "run", $"--storage.path={Data}");

        await weir.SaidAsync($"chown -R 12345 {Data}");
    }

    [Fact]
    public async Task A_spool_that_belongs_to_root_names_the_remedy_to_the_owner_of_the_storage()
    {
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
        Directory.CreateDirectory($"{Data}/spool", (UnixFileMode)0b111_000_000);
        await Process.Start("chown", ["12345", Data]).WaitForExitAsync();

        await using var weir = WeirProcess.RunAs(
            "setpriv", "/", "--reuid=12345", "--clear-groups", WeirProcess.Binary, "run", $"--storage.path={Data}");

        await weir.SaidAsync($"chown -R 12345 {Data}");
    }

    /// <summary>The user's shell has another working directory, and chown does not follow a link.</summary>
    [Fact]
    public async Task The_remedy_for_a_file_of_root_has_the_real_path_of_the_spool()
    {
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
        Directory.CreateDirectory($"{Data}/spool");
        await Process.Start("chown", ["-R", "12345", Data]).WaitForExitAsync();
        File.WriteAllText($"{Data}/spool/node-id", "");
        File.SetUnixFileMode($"{Data}/spool/node-id", (UnixFileMode)0b110_100_100);
        File.CreateSymbolicLink($"{Folder}/link", Data);

        await using var weir = WeirProcess.RunAs(
            "setpriv", Folder, "--reuid=12345", "--clear-groups", WeirProcess.Binary, "run", "--storage.path=link");

        await weir.SaidAsync($"chown -R 12345 {Data}/spool`");
    }

    [Fact]
    public async Task Positions_that_only_root_can_read_are_awaited_across_a_restart()
    {
        var (log, positions) = (Path.Combine(Folder, "a.log"), Path.Combine(Folder, "positions.yaml"));
        var configuration = Path.Combine(Folder, "config.alloy");
        await File.WriteAllTextAsync(log, "old\nnew\n");
        await File.WriteAllTextAsync(positions, $"positions:\n  {log}: \"4\"\n");
        await File.WriteAllTextAsync(configuration, $$"""
            loki.source.file "a" {
              targets               = [{__path__ = "{{log}}"}]
              legacy_positions_file = "{{positions}}"
              forward_to            = [loki.write.default.receiver]
            }
            loki.source.file "other" {
              targets    = []
              forward_to = []
            }
            loki.write "default" {
              endpoint { url = "{{Sink.PushUrl}}" }
            }
            """);
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
        File.SetUnixFileMode(positions, UnixFileMode.UserRead);
        Directory.CreateDirectory(Data);
        await Process.Start("chown", ["12345", Data]).WaitForExitAsync();
        await using (var first = StartAsUser())
        {
            await first.SaidAsync("file.positions_denied");
            Assert.Equal(0, await first.StopAsync());
        }

        await using var weir = StartAsUser();
        await weir.SaidAsync("file.positions_denied");
        File.SetUnixFileMode(positions, UnixFileMode.UserRead | UnixFileMode.OtherRead);

        await Sink.WaitAsync(arrivals => arrivals.Any(), Signals.Patience, "the new line");
        Assert.Equal(["new"], Sink.Arrivals.Select(arrival => arrival.Line));

        WeirProcess StartAsUser() => WeirProcess.RunAs(
            "setpriv", "/", "--reuid=12345", "--regid=12345", "--clear-groups", WeirProcess.Binary, "run",
            configuration, $"--storage.path={Data}", "--server.http.listen-addr=127.0.0.1:0");
    }

    /// <summary>As Kubernetes prepares a volume for <c>fsGroup</c>.</summary>
    [Fact]
    public async Task A_storage_that_root_has_given_to_a_group_is_used_as_it_is()
    {
        const UnixFileMode ofGroup = (UnixFileMode)0b010_111_111_000;
        File.SetUnixFileMode(Folder, (UnixFileMode)0b111_101_101);
        Directory.CreateDirectory(Data);
        await Process.Start("chown", ["0:23456", Data]).WaitForExitAsync();
        File.SetUnixFileMode(Data, ofGroup);
        var configuration = Path.Combine(Folder, "empty.alloy");
        await File.WriteAllTextAsync(configuration, "");

        await using var weir = WeirProcess.RunAs(
            "setpriv", "/", "--reuid=12345", "--regid=12345", "--groups=23456", WeirProcess.Binary, "run",
            configuration, $"--storage.path={Data}", "--server.http.listen-addr=127.0.0.1:0");

        await weir.AddressAsync();
        Assert.Equal(ofGroup, File.GetUnixFileMode(Data));
        Assert.Equal(0, (int)File.GetUnixFileMode(Path.Combine(Data, "spool")) & 0b111_111);
    }
}
