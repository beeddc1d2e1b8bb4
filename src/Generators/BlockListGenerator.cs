using Microsoft.CodeAnalysis;

namespace Weir.Generators;

/// <summary>Generates the list of an assembly's records that represent configuration blocks. Searching all types for
/// them at run time would take half of a node's startup time.</summary>
[Generator]
public sealed class BlockListGenerator : IIncrementalGenerator
{
    internal const string Binding = "Weir.Routing.Configuration.Binding";

    private static readonly string[] Marks = ["Component", "ConfigurationBlock", "BlockName"];

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        foreach (var mark in Marks)
        {
            var records = context.SyntaxProvider.ForAttributeWithMetadataName(
                $"{Binding}.{mark}Attribute", (_, _) => true, (found, _) => found.TargetSymbol.ToDisplayString());
            context.RegisterSourceOutput(records.Collect(), (output, names) => output.AddSource(mark, string.Concat(
                names.Order(StringComparer.Ordinal)
                    .Select(name => $"[assembly: {Binding}.BlockRecord(typeof({name}))]\n"))));
        }
    }
}
