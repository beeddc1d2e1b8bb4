using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Collect.Sources;
using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Node.Tests.Collect.Sources.FileLog;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Tests.Application.Switching.Takeover;

/// <summary>The files that a node in Promtail's place reads at its start and writes at its stop.</summary>
public sealed class HandoverTests : CommandTrial
{
    private string Positions => Path.Combine(Folder.FullName, "positions.yaml");

    private string SpoolPath => Path.Combine(Folder.FullName, "spool");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_journal_cursor_goes_back_under_the_job_name(bool startFails)
    {
        CreateSpool();
        var node = await StartAsync();

        await (startFails ? node.PrecedeAfterFailureAsync() : node.PrecedeAsync(null));

        Assert.Equal(
            KeyValuePair.Create("cursor-systemd-journal", "s=ab"),
            Assert.Single(LegacyPositions.Read(Positions).Entries));
    }

    [Fact]
    public async Task A_cursor_that_Promtail_has_advanced_replaces_the_stored_one()
    {
        CreateSpool();
        await StartAsync();
        Write(Positions, "positions:\n  cursor-systemd-journal: s=cd\n");

        await StartAsync();

        using var spool = StoppedSpool.Open(SpoolPath);
        Assert.Empty(spool.ReadPositions());
    }

    [Theory]
    [InlineData("1700000000", 2)]
    [InlineData("1700000009", 0)]
    public async Task A_container_keeps_its_exact_position_and_its_open_log_unless_Promtail_has_read_on(
        string cursor, int kept)
    {
        var id = new string('a', 64);
        CreateSpool(
            $"('loki.source.docker.all', '{id}', 1700000000500000000, ''), "
            + $"('loki.source.docker.all', 'open/{id}', 1700000000500000000, '1 1 shop')");
        await (await StartAsync()).PrecedeAsync(null);
        Write(Positions, $"positions:\n  /other.log: \"4\"\n  cursor-{id}: \"{cursor}\"\n");

        await StartAsync();

        using var spool = StoppedSpool.Open(SpoolPath);
        Assert.Equal(kept, spool.ReadPositions().Count);
    }

    [Theory]
    [InlineData("small", 2)]
    [InlineData("large", 1)]
    [InlineData(null, 2)]
    public async Task The_files_of_a_receiver_resume_from_Alloy_only_if_it_has_run_since(string? later, int kept)
    {
        const string Id = "otelcol.receiver.filelog.t";
        CreateSpool($"('{Id}', '/a.log@0@0', 3, ''), ('{Id}', 'first start', 0, '')");
        var database = Path.Combine(Folder.FullName, "otelcol.storage.file.s", AlloyDatabase.Receiver);
        AlloyDatabase.Unpack("small", database);
        await StartAsAlloyAsync();
        if (later is null) File.Delete(database);
        else AlloyDatabase.Unpack(later, database);

        await StartAsAlloyAsync();

        using var spool = StoppedSpool.Open(SpoolPath);
        Assert.Equal(kept, spool.ReadPositions().Count);
    }

    [Fact]
    public async Task Only_a_clean_stop_leaves_a_receipt_with_the_backlog()
    {
        CreateSpool();
        var process = Folder.CreateSubdirectory("process/fd").Parent!.FullName;
        File.CreateSymbolicLink($"{process}/root", Folder.FullName);
        File.CreateSymbolicLink($"{process}/fd/3", $"/spool/{SpoolSchema.FileName}");
        using var receipt = StopReceipt.Find(process)!;

        await (await StartAsync()).PrecedeAsync(null);
        Assert.Equal(7, receipt.ReadBacklog());

        await StartAsync();
        Assert.Null(receipt.ReadBacklog());
    }

    [Fact]
    public async Task A_positions_file_that_a_reboot_deleted_is_restored()
    {
        var file = $"/tmp/{Folder.Name}.yaml";
        Write(file, "positions:\n  /quiet.log: \"4\"\n");
        await StartAsync($"-positions.file={file}");
        File.Delete(file);

        await StartAsync($"-positions.file={file}");

        Assert.Equal(4, LegacyPositions.Read(file).Find("/quiet.log"));
        File.Delete(file);
    }

    private void CreateSpool(string positions = "('loki.source.journal.systemd_journal', 'journal', 1, '1 1 0 s=ab ')")
    {
        Directory.CreateDirectory(SpoolPath);
        using var database = SqliteDatabase.Open(Path.Combine(SpoolPath, SpoolSchema.FileName));
        database.Execute("CREATE TABLE fragments AS SELECT 7 AS entries, 1 AS owed");
        database.Execute("CREATE TABLE positions (component, key, offset, context)");
        database.Execute($"INSERT INTO positions VALUES {positions}");
    }

    private Task StartAsAlloyAsync()
    {
        var path = Write("config.alloy", """
            otelcol.storage.file "s" { }
            otelcol.receiver.filelog "t" {
              include = ["/a.log"]
              storage = otelcol.storage.file.s.handler
              output { }
            }
            """);
        var command = new RunningCommand(["alloy", "run", path], new Dictionary<string, string>(), "/");
        Assert.True(command.TryParse(out var settings, out var problem), problem);
        var read = new ConfigurationReader(Stability.Experimental, settings.Format).ReadPath(path);
        settings = settings with { StoragePath = Folder.FullName, AlloyPath = Folder.FullName };
        return new Predecessor(settings, read, new ProcessLog(Errors, TimeProvider.System)).FollowAsync();
    }

    private async Task<Predecessor> StartAsync(params string[] flags)
    {
        var path = Write("promtail.yaml", $$$"""
            positions: {filename: "{{{Positions}}}"}
            clients: [{url: "http://127.0.0.1:1/loki/api/v1/push"}]
            scrape_configs: [{job_name: systemd-journal, journal: {}}]
            """);
        var command = new RunningCommand(
            ["promtail", $"-config.file={path}", $"-storage.path={Folder.FullName}", .. flags],
            new Dictionary<string, string>(), "/");
        Assert.True(command.TryParse(out var settings, out var problem), problem);
        var node = new Predecessor(
            settings, new ConfigurationReader(settings.Stability, settings.Format).ReadPath(path),
            new ProcessLog(Errors, TimeProvider.System));
        await node.FollowAsync();
        return node;
    }
}
