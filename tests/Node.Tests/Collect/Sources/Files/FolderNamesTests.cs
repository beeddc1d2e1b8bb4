using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FolderNamesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-names-").FullName;

    public FolderNamesTests()
    {
        for (var i = 0; i < FolderNames.SharedNamesMin; i++) File.WriteAllText(Path.Join(_folder, $"{i}.log"), "");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(0, false)] // a change within the same step of the clock would not show
    [InlineData(5, true)]
    public void A_large_folder_is_listed_once_when_its_last_change_is_some_time_ago(int seconds, bool isShared)
    {
        var names = new FolderNames(AfterLastChange(seconds));

        var (first, again) = (names.List(_folder, "19").Order().ToList(), names.List(_folder, "19").Order().ToList());

        Assert.Equal(11, first.Count);
        Assert.Equal(first, again);
        Assert.Equal(isShared, ReferenceEquals(first[0], again[0]));
    }

    [Fact]
    public void A_rotation_is_seen_in_a_folder_whose_listing_is_shared()
    {
        var names = new FolderNames(AfterLastChange(5));
        Assert.Single(names.List(_folder, "7.log"));
        var before = Directory.GetLastWriteTimeUtc(_folder);

        // The real clock has to go on, as this one says that it has.
        do File.WriteAllText(Path.Join(_folder, Path.GetRandomFileName() + "x"), "");
        while (Directory.GetLastWriteTimeUtc(_folder) == before);
        File.Move(Path.Join(_folder, "7.log"), Path.Join(_folder, "7.log.1"));

        Assert.Equal([Path.Join(_folder, "7.log.1")], names.List(_folder, "7.log"));
    }

    private ManualTime AfterLastChange(int seconds)
    {
        Assert.True(FileFacts.TryRead(_folder, out var facts, out _));
        return new ManualTime(UnixNanoseconds.ToTime(facts.Changed).AddSeconds(seconds));
    }
}
