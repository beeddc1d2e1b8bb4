using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>The names that the stages of a pipeline extract.</summary>
internal sealed class ExtractedNames
{
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private bool _isOpen;

    /// <param name="pipeline">A component that contains stages, at any depth.</param>
    public static ExtractedNames Of(BodyView pipeline)
    {
        var names = new ExtractedNames();
        foreach (var body in pipeline.All) names.Add(body);
        return names;
    }

    /// <summary>Whether a stage may extract the name. Stages that take their names from the lines may extract any
    /// name.</summary>
    public bool MayHold(string name) => _isOpen || _names.Contains(name);

    /// <summary>Returns the names of the <c>&lt;name&gt;</c> captures in a pattern.</summary>
    public static IEnumerable<string> GroupsOf(string pattern) =>
        pattern.Split('<').Skip(1).Select(part => part.Split('>')[0]);

    private void Add(BodyView stage)
    {
        switch (stage.Name)
        {
            case "stage.json": AddMap(stage, "expressions"); break;
            case "stage.logfmt": AddMap(stage, "mapping"); break;
            case "stage.regex" or "stage.replace":
                if (GoRegex.TryCompile(stage.Text("expression"), out var regex, out _))
                    _names.UnionWith(regex.GroupNames);
                _names.Add(stage.Text("source"));
                break;
            case "stage.pattern": _names.UnionWith(GroupsOf(stage.Text("pattern"))); break;
            case "stage.detect": _names.Add("level"); break;
            case "stage.template": _names.Add(stage.Text("source")); break;
            case "stage.eventlogmessage" or "stage.windowsevent" or "stage.docker" or "stage.cri" or "stage.geoip":
                _isOpen = true;
                break;
        }
    }

    private void AddMap(BodyView stage, string argument)
    {
        _names.UnionWith(stage.Map(argument).Select(pair => pair.Name));
        _isOpen |= stage.Text("regex").Length > 0;
    }
}
