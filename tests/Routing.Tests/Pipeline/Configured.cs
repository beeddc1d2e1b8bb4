using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Tests.Configuration.Language;

namespace Weir.Routing.Tests.Pipeline;

/// <summary>Reads the text of one real component as a node does.</summary>
internal static class Configured
{
    private static readonly ConfigurationLoader Loader =
        new(ComponentCatalog.Scan(typeof(Graph).Assembly), Evaluating.Library, Stability.Experimental);

    /// <summary>The options of a text that loads without a finding.</summary>
    public static T Options<T>(string text)
    {
        var found = new DiagnosticBag();
        var options = Load(text, found)?.Components.Single().Evaluate(_ => null, found);
        Assert.Empty(found.Items.Select(item => item.Message));
        return (T)options!;
    }

    /// <summary>The options of a text that loads, with or without warnings.</summary>
    public static T Loaded<T>(string text)
    {
        var found = new DiagnosticBag();
        var options = Load(text, found)?.Components.Single().Evaluate(_ => null, found);
        Assert.False(found.HasErrors, string.Join('\n', found.Items));
        return (T)options!;
    }

    /// <summary>The one finding of a text that loads all the same.</summary>
    public static Diagnostic Finding(string text)
    {
        var found = new DiagnosticBag();
        Assert.NotNull(Load(text, found));
        return Assert.Single(found.Items);
    }

    private static LoadedConfiguration? Load(string text, DiagnosticBag found) =>
        Loader.Load([Parser.Parse(new SourceFile("test.alloy", text))], found, _ => null, out _);
}
