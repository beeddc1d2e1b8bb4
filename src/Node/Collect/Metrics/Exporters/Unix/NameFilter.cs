using System.Text;
using Weir.Protocol.Collections;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Selects devices, mounts or fields by include and exclude regular expressions.</summary>
internal sealed class NameFilter
{
    private readonly GoRegex? _include;
    private readonly GoRegex? _exclude;

    /// <param name="include">The names to include, or "" for all.</param>
    /// <param name="exclude">The names to exclude, or "" for none.</param>
    public NameFilter(string include, string exclude)
    {
        _include = include.Length > 0 ? GoRegex.Compile(include) : null;
        _exclude = exclude.Length > 0 ? GoRegex.Compile(exclude) : null;
    }

    /// <summary>Reports an invalid regular expression.</summary>
    public static void Check(OptionProblems problems, string argument, string pattern)
    {
        if (!GoRegex.TryCompile(pattern, out _, out var error)) problems.Add(argument, error);
    }

    /// <summary>Reports a problem for each invalid regular expression, and another if both the include and the exclude
    /// pattern are set.</summary>
    public static void CheckPair(
        OptionProblems problems, (string Argument, string Pattern) include, (string Argument, string Pattern) exclude)
    {
        Check(problems, include.Argument, include.Pattern);
        Check(problems, exclude.Argument, exclude.Pattern);
        if (include.Pattern.Length > 0 && exclude.Pattern.Length > 0)
            problems.Add(exclude.Argument, $"{include.Argument} and {exclude.Argument} are mutually exclusive");
    }

    public bool Takes(ReadOnlySpan<byte> name) =>
        _include?.IsMatch(name) != false && _exclude?.IsMatch(name) != true;

    public bool Takes(string name)
    {
        var bytes = BufferPool.Rent(Encoding.UTF8.GetMaxByteCount(name.Length));
        var takes = Takes(bytes.AsSpan(0, Encoding.UTF8.GetBytes(name, bytes)));
        BufferPool.Return(bytes);
        return takes;
    }
}
