using System.CommandLine;
using System.Text.RegularExpressions;
using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting;

/// <summary><c>weir alerts rules</c>.</summary>
internal static partial class RulesCommand
{
    private const int ValuesShownMax = 5;

    public static Command Create(AdminClient.Options options)
    {
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var command = new Command("rules", "List the rules with their current values and receivers.") { json };
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var answer = await client.GetAsync<RulesAnswer>(RuleRoutes.Path, token);
            if (parsed.GetValue(json)) client.Output.WriteLine(JsonText.Write(answer));
            else Print(answer, client.Screen);
            if (answer.Rules.Count == 0 && !parsed.GetValue(json)) await BuiltInHint.PrintAsync(client, token);
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static void Print(RulesAnswer answer, Screen screen)
    {
        var table = new TextTable(
            new Column("rule") { IsWhole = true }, new Column("state") { IsWhole = true }, "value", "receivers",
            new Column("tenants") { LeftOut = 1 }, new Column("condition") { Wanted = 40 }) { Wraps = true };
        foreach (var rule in answer.Rules)
        {
            var pending = rule.ForSeconds > 0 ? $" for {Amount.Time(TimeSpan.FromSeconds(rule.ForSeconds))}" : "";
            table.Add(
                rule.Name, new Cell(rule.State, rule.State == "firing" ? Tone.Bad : Tone.Plain), FormatValues(rule),
                rule.Receivers.Count > 0 ? string.Join(',', rule.Receivers) : new Cell("no receiver", Tone.Warning),
                rule.Tenants.Count > 0 ? string.Join(',', rule.Tenants) : "all",
                Spaces().Replace(rule.Condition, " ") + pending);
        }

        if (answer.Rules.Count > 0) table.Print(screen);
        else screen.WriteLine("There are no rules. Add rule or rule_files to the alerting block.");
        foreach (var rule in answer.Rules) NewErrorText.PrintLearning(rule, screen);
        foreach (var rule in answer.Rules.Where(rule => rule.IsKept))
            screen.WriteLine(Readable.Line($"{rule.Name} runs in its last valid form."), Tone.Warning);
        foreach (var problem in answer.Problems) screen.WriteLine(Readable.Line($"Problem: {problem}"), Tone.Warning);
    }

    private static string FormatValues(RuleView rule)
    {
        var values = rule.Values.Where(one => one.Value is not null).ToList();
        var shown = values.Take(ValuesShownMax).Select(one =>
            (one.Tenant == StoreRoutes.DefaultTenant ? "" : $"{one.Tenant}: ")
            + (rule.IsNew ? Amount.Of((long)(one.Value ?? 0), "kind")
                : GoNumber.Shortest(Math.Round(one.Value ?? 0, 4))
                    + (one.Series > 1 ? $" ({one.Series} series)" : "")));
        return values.Count == 0 ? "no data"
            : string.Join(", ", shown) + (values.Count > ValuesShownMax ? ", …" : "");
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();
}
