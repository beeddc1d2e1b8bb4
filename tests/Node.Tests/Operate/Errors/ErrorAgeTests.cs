using System.Text;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Errors;
using Weir.Node.Operate.Search;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;

namespace Weir.Node.Tests.Operate.Errors;

/// <summary>All lines are read on 2023-11-14 at 22:13:20 UTC.</summary>
public sealed class ErrorAgeTests : SearchTrial
{
    [Theory]
    [InlineData("2023-10-25T08:00:00Z ERROR down", true)]
    [InlineData("2023-11-14T22:00:00.123+02:00 ERROR down", true)]
    [InlineData("2023/10/25 08:00:00 [error] down", true)]
    [InlineData("Oct  5 08:00:00 web app: error", true)]
    [InlineData("Dec 25 08:00:00 web app: error", true)]
    [InlineData("[Wed Oct 25 08:00:00.123 2023] [core:error] down", true)]
    [InlineData("10.0.0.1 - - [25/Oct/2023:08:00:00 +0000] \"GET / HTTP/1.1\" 500 1", true)]
    [InlineData("""{"level":"error","time":"2023-10-25T08:00:00Z"}""", true)]
    [InlineData("2023-11-14T14:13:20-08:00 ERROR down", false)]
    [InlineData("2023-11-14 11:13:20 ERROR in Samoa", false)]
    [InlineData("Nov 15 11:13:20 web app: error in Auckland", false)]
    [InlineData("ERROR the certificate expired at 2023-10-25T08:00:00Z", false)]
    [InlineData("""{"level":"error","order":{"time":"2023-10-25T08:00:00Z"}}""", false)]
    [InlineData("2023-13-45 08:00:00 ERROR down", false)]
    public void A_line_is_old_only_by_the_time_in_its_header(string line, bool isOld) =>
        Assert.Equal(isOld, WrittenTime.FindIfOld(Encoding.UTF8.GetBytes(line), Sent) > 0);

    [Theory]
    [InlineData(1, "2023-10-26T08:00:00Z", true)]
    [InlineData(1, "2023-11-14T22:13:21Z", false)]
    [InlineData(600, "2023-10-25T08:10:00Z", false)] // a wrong clock
    public async Task A_kind_is_old_until_it_happens_again(int readAt, string written, bool isOld)
    {
        var store = OpenStore();
        Push(store, """{"filename":"/a"}""", (0, "2023-10-25T08:00:00Z ERROR down"), (readAt, $"{written} ERROR down"));
        await using var rig = await ClusterRig.StartAsync(store: new StoreSearch(store, Labels));

        var answer = await rig.GetAsync($"{ErrorRoutes.Path}?until={Sent + 1000 * Second}");

        var kind = Assert.Single(answer.GetProperty("errors").EnumerateArray());
        Assert.Equal(isOld, kind.TryGetProperty("written_ms", out _));
    }

    [Theory]
    [InlineData(60, true)]
    [InlineData(480, false)]
    public void A_kind_that_has_stopped_is_not_growing(int silentSeconds, bool isGrowing)
    {
        var from = Sent - 3600 * Second;
        var kind = new ErrorKind { Count = 200, PreviousCount = 1, First = 1, Last = Sent - silentSeconds * Second };
        kind.Trend[20] = kind.Count;

        Assert.Equal(isGrowing, ErrorChanges.Of(kind, readFrom: 0, from, Sent) == ErrorChange.Growing);
    }
}
