using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Requests;

/// <summary>The warnings of the commands that make a cluster decision, such as a revocation or a pause.</summary>
internal static class DecisionWarnings
{
    /// <summary>Warns on standard error if a change is not stored yet, or has not reached all writers.</summary>
    /// <param name="effect">What an unreached writer still does, such as "accepts the host".</param>
    public static void WarnIfIncomplete(
        AdminClient client, bool isStored, IEnumerable<string>? unreached, string effect) =>
        WarnIfIncomplete(client.Screen with { Output = client.Errors }, isStored, unreached, effect);

    /// <summary>Writes the same warnings for a command that does not use the admin API.</summary>
    public static void WarnIfIncomplete(Screen errors, bool isStored, IEnumerable<string>? unreached, string effect)
    {
        if (!isStored)
        {
            errors.Output.WriteLine("weir: the change is in effect, but not in the writer's database yet: "
                + $"see {errors.Suggest("weir status")}");
        }

        foreach (var writer in unreached ?? [])
        {
            errors.Output.WriteLine(Readable.Line(
                $"weir: the writer {writer} is unreachable, and {effect} until it reaches another one"));
        }
    }
}
