using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds environment variables that are read but not set, unless <c>coalesce</c> supplies a default.</summary>
internal sealed class UnsetVariableCheck(IHostInspection host) : IConfigurationCheck
{
    public const string Code = "unset-variable";

    private static readonly string[] Reading = ["sys.env", "env"];

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var component in configuration.Components) Examine(component.Body.Syntax.Body, findings);
    }

    private void Examine(BodySyntax body, Findings findings)
    {
        foreach (var attribute in body.Attributes) Examine(attribute.Value, findings);
        foreach (var block in body.Blocks) Examine(block.Body, findings);
    }

    private void Examine(ExpressionSyntax expression, Findings findings)
    {
        if (expression is CallSyntax call)
        {
            var function = call.Function.Place.Text.ToString();
            if (function == StandardLibrary.Coalescing) return;
            if (Reading.Contains(function)
                && call.Arguments is [LiteralSyntax { Value: StringValue { Text: var name } }]
                && !host.HasVariable(name))
                findings.Add(Code, call.Place,
                    $"the environment variable {name} is not set on this host: values that use it are not checked",
                    $"set it where weir runs, or give a default: coalesce(sys.env(\"{name}\"), …)");
        }

        foreach (var inner in expression.Children) Examine(inner, findings);
    }
}
