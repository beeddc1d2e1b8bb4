using System.Text;
using Weir.Node.OperatingSystem;

namespace Weir.Node.Tests.Reference;

/// <summary>The tables of <c>docs/reference/environment.md</c>.</summary>
internal static class VariablePage
{
    public static string Render()
    {
        var text = new StringBuilder();
        foreach (var section in WeirVariables.All.GroupBy(variable => GetHeading(variable.Scope)))
        {
            text.Append($"\n## {section.Key}\n\n| variable | meaning |\n|---|---|\n");
            foreach (var (name, _, meaning, flag) in section)
                text.Append($"| `{name}` | {meaning}{(flag is null ? "" : $" `{flag}` takes precedence.")} |\n");
        }

        return text.ToString();
    }

    private static string GetHeading(VariableScope scope) => scope switch
    {
        VariableScope.Node => "All nodes",
        VariableScope.BuiltIn => "The built-in configuration",
        VariableScope.Alerting => "Notifications",
        VariableScope.Enrolment or VariableScope.Fleet => "Fleets",
        VariableScope.Host => "Hosts",
        VariableScope.Writer => "Writers",
        VariableScope.Broker => "RabbitMQ fleets",
        _ => "Commands and the service",
    };
}
