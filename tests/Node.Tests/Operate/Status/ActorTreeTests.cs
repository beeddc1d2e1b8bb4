using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Tests.Operate.Status;

public sealed class ActorTreeTests
{
    private static readonly DateTimeOffset Since = new(2026, 3, 4, 5, 6, 7, TimeSpan.Zero);

    [Fact]
    public void The_tree_fits_80_columns_and_has_those_with_faults_first()
    {
        var files = Enumerable.Range(10, 30)
            .Select(i => Actor($"/var/log/services/a-long-name/of-a-service/{i}.log", "file")).ToList();
        files[25] = files[25] with { Restarts = 2, LastFault = new ActorFault(Since, "IOException: the disk fails") };
        files[27] = files[27] with { Restarts = 1, State = ActorState.Restarting };
        var host = Actor("web-1", "host",
            Actor("delivery", "delivery", Actor("committer", "committer")),
            Actor("graph", "graph", Actor("loki.source.file.logs", "component", [.. files])));
        var output = new StringWriter();

        ActorTree.Print(host, new Screen(output, Width: 80, HasColour: true));

        var lines = output.ToString().Split('\n').Select(line => line.Replace("\e[", "\0")).ToList();
        var plain = lines.ConvertAll(line => System.Text.RegularExpressions.Regex.Replace(line, "\0[0-9]+m", ""));
        Assert.All(plain, line => Assert.InRange(line.Length, 0, 80));
        Assert.StartsWith("host web-1 ", plain[1], StringComparison.Ordinal);
        Assert.Matches("^  graph +running +03-04 05:06:07", plain[2]);
        Assert.Matches("37.log +restarting .* 1$", plain[4]);
        Assert.Matches("35.log +running .* 2$", plain[5]);
        Assert.Contains("\0" + "31m", lines[4], StringComparison.Ordinal);
        Assert.Contains(plain, line => line.Trim() == "and 10 more");
        Assert.Matches("^03-04 05:06:07 file /var/.*: IOException: the disk fails$", plain[^2]);
    }

    private static ActorStatus Actor(string name, string kind, params ActorStatus[] children) =>
        new(name, kind, ActorState.Running, Since, 0, null, children);
}
