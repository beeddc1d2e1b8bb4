using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases;

/// <summary>This build on the storage folders of all releases: it goes on with all that they hold.</summary>
[Needs(Need.Faketime)]
public sealed class RunningNodeTests
{
    private const int Lines = ReleasedNode.Lines;

    public static TheoryData<string> Releases =>
    [
        .. Directory.GetFiles(Path.Combine(LastRelease.Folder, "storage"))
            .Select(file => Path.GetFileNameWithoutExtension(file)),
    ];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_storage_folder_of_a_release_opens_whole(string release)
    {
        await using var node = await ReleasedNode.OpenAsync(WeirProcess.Binary, release, _ => SinkMood.Accept);
        var all = ReleasedNode.LinesFrom(0, 2 * Lines).ToList();

        var letters = await node.ShowsAsync("/api/v1/deadletters", found => found.AsArray().Count > 0);
        var ids = letters.AsArray().Select(letter => letter!["id"]!.DeepClone());
        using var resent = await node.Client.PostAsJsonAsync(
            "/api/v1/deadletters/resend", new JsonObject { ["ids"] = new JsonArray([.. ids]) });

        Assert.Equal(all[Lines..], await node.ArrivedAsync("delivered", Lines)); // the position
        Assert.Equal(all, await node.ArrivedAsync("waiting", 2 * Lines));
        Assert.Equal(all, (await node.ArrivedAsync("refused", 2 * Lines)).Order(StringComparer.Ordinal));
        Assert.Equal(all, await node.StoredAsync(2 * Lines));
        // The first release had no ledger.
        Assert.Equal(release == "f025006" ? Lines : 2 * Lines, (await node.Process.BalanceAsync()).Read);
    }

    [Fact]
    public async Task The_last_release_has_a_storage_folder()
    {
        if (LastRelease.BuildToRecord is { } build)
            await ReleasedNode.RecordAsync(Path.Combine(build, "weir"), LastRelease.Commit);

        Assert.True(File.Exists(Path.Combine(LastRelease.Folder, "storage", $"{LastRelease.Commit}.zip")));
    }
}
