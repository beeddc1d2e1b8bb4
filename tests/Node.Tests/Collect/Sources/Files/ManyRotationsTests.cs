using Weir.Node.Collect.Sources.Files.Tailing;

namespace Weir.Node.Tests.Collect.Sources.Files;

[Trait("Kind", "Slow")]
public sealed class ManyRotationsTests
{
    private const int Logs = FolderNames.SharedNamesMin + 50;

    /// <summary>Examining the whole folder for each path takes at least <see cref="Logs"/> per file.</summary>
    private const int WorkPerFileMax = 80;

    [Theory]
    [InlineData("rename")]
    [InlineData("rename to an unrelated name")]
    [InlineData("copy and truncate")]
    [InlineData("compress")]
    [InlineData("delete")]
    public async Task The_work_per_file_at_a_start_after_all_logs_were_rotated_is_bounded(string rotation)
    {
        await using var files = new FileSourceFixture();
        Directory.CreateDirectory(files.PathOf("log"));
        var names = Enumerable.Range(1000, Logs).Select(number => $"log/app{number}.log").ToArray();
        foreach (var name in names) files.Write(name, $"{name} before\n");
        await files.StartAsync(names);
        await files.Receiver.UntilAsync(
            () => files.Positions.Durable.Count(position => position.Offset == $"{names[0]} before\n".Length) == Logs,
            "all positions");
        await files.KillAsync();
        foreach (var name in names) Rotate(files, name, rotation);
        // A listing is shared once the folder's last change is some steps of the file system's clock ago.
        var settled = Directory.GetLastWriteTimeUtc(files.PathOf("log")).AddMilliseconds(100);
        while (TimeProvider.System.GetUtcNow().UtcDateTime < settled) files.AwaitTick();
        var before = files.FileSystem.NamesExamined;

        await files.StartAsync(names);
        string[] kinds = rotation == "delete" ? ["after"] : ["after", "late"];
        await files.Receiver.UntilCountAsync(kinds.Length * Logs);

        Assert.Equal(
            names.SelectMany(name => kinds.Select(kind => $"{name} {kind}")),
            files.Receiver.Texts.Order(StringComparer.Ordinal));
        Assert.InRange(files.FileSystem.NamesExamined - before, Logs, Logs * WorkPerFileMax);
    }

    private static void Rotate(FileSourceFixture files, string name, string rotation)
    {
        files.Write(name, $"{name} late\n");
        switch (rotation)
        {
            case "copy and truncate": File.Copy(files.PathOf(name), files.PathOf($"{name}.1")); break;
            case "delete": File.Delete(files.PathOf(name)); break;
            case "rename to an unrelated name": files.Move(name, $"log/old-{Path.GetFileName(name)}"); break;
            default: files.Move(name, $"{name}.1"); break;
        }

        if (rotation == "compress") files.Compress($"{name}.1", keepsTime: true);
        File.WriteAllText(files.PathOf(name), $"{name} after\n");
    }
}
