using System.Globalization;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Status;

/// <summary>Prints a node's actor tree. Below each parent, the actors with faults come first.</summary>
internal static class ActorTree
{
    /// <summary>The maximum number of leaf actors that are printed below one parent. <c>--json</c> lists all.</summary>
    private const int LeavesMax = 20;

    /// <summary>The maximum number of faults that are printed, the newest first.</summary>
    private const int FaultsMax = 10;

    public static void Print(ActorStatus host, Screen screen)
    {
        var table = new TextTable(
            "actor", new Column("state") { IsWhole = true }, new Column("since (UTC)") { IsWhole = true },
            new Column("restarts") { IsWhole = true });
        Add(table, host, depth: 0);
        table.Print(screen);
        var faulted = AllOf(host).Where(actor => actor.LastFault is not null)
            .OrderByDescending(actor => actor.LastFault!.At).Take(FaultsMax).ToList();
        if (faulted.Count > 0) screen.WriteLine();
        foreach (var actor in faulted)
        {
            var line = $"{TimeOf(actor.LastFault!.At)} {NameOf(actor)}: {actor.LastFault.Cause}";
            screen.WriteLine(screen.Width is { } width ? TextTable.Shorten(line, width) : line, ToneOf(actor));
        }
    }

    private static void Add(TextTable table, ActorStatus actor, int depth)
    {
        var tone = ToneOf(actor);
        var state = actor.State.ToString().ToLowerInvariant();
        table.Add(
            new Cell(Indent(depth) + NameOf(actor), tone), new Cell(state, tone),
            TimeOf(actor.Since), actor.Restarts > 0 ? Readable.Count(actor.Restarts) : "-");
        var leaves = 0;
        foreach (var child in actor.Children.OrderByDescending(WorstOf).ThenByDescending(RestartsOf))
            if (child.Children.Count > 0 || ++leaves <= LeavesMax) Add(table, child, depth + 1);
        if (leaves > LeavesMax)
            table.Add($"{Indent(depth + 1)}and {leaves - LeavesMax} more", "", "", "");
    }

    private static IEnumerable<ActorStatus> AllOf(ActorStatus actor) => actor.Children.SelectMany(AllOf).Prepend(actor);

    private static string TimeOf(DateTimeOffset at) =>
        at.UtcDateTime.ToString("MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    private static string Indent(int depth) => new(' ', 2 * depth);

    private static string NameOf(ActorStatus actor) =>
        actor.Kind is "component" or "loop" || actor.Kind == actor.Name ? actor.Name : $"{actor.Kind} {actor.Name}";

    private static Tone ToneOf(ActorStatus actor) => actor.State == ActorState.Restarting ? Tone.Bad
        : actor.Restarts > 0 ? Tone.Warning : Tone.Plain;

    private static Tone WorstOf(ActorStatus actor) =>
        actor.Children.Select(WorstOf).Append(ToneOf(actor)).Max();

    private static int RestartsOf(ActorStatus actor) => actor.Restarts + actor.Children.Sum(RestartsOf);
}
