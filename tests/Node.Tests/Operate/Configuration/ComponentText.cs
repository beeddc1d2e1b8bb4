using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>The options of a component from its text, as a node reads them.</summary>
internal static class ComponentText
{
    /// <param name="text">A configuration, of whose components the last counts.</param>
    /// <param name="exports">What the others export.</param>
    public static T Read<T>(string text, object? exports = null)
    {
        var reader = new ConfigurationReader(Stability.Experimental, new ConfigurationFormat());
        var read = reader.Read([new SourceFile("test.alloy", text)]);
        Assert.True(read.Plans is not null, string.Join('\n', read.Errors));
        var (options, errors) = read.Plans[^1].Evaluate(_ => exports);
        Assert.Empty(errors);
        return Assert.IsType<T>(options);
    }
}
