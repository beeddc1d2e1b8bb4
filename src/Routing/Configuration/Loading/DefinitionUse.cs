using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Loading;

/// <summary>
/// Which bodies of <c>declare</c> and <c>template</c> blocks something makes a module of. As in Alloy, a mistake in a
/// body counts where the body is used: until then it is a warning.
/// </summary>
internal sealed class DefinitionUse
{
    private readonly List<(ModuleDefinition Definition, SourcePlace Body, string Name)> _known = [];
    private readonly Dictionary<ModuleDefinition, string> _users = new(ReferenceEqualityComparer.Instance);

    /// <param name="definition">A declaration or a template.</param>
    /// <param name="body">Where it stands.</param>
    /// <param name="name">What to call it.</param>
    public void Add(ModuleDefinition definition, SourcePlace body, string name) => _known.Add((definition, body, name));

    /// <summary>Notes that a definition is used, or will be once more is known.</summary>
    /// <param name="user">What makes the module, as a message names it; "" where that says nothing.</param>
    public void Mark(ModuleDefinition definition, string user) => _users.TryAdd(definition, user);

    /// <summary>Gives an error its severity, and the name of what uses the body that it stands in.</summary>
    public Diagnostic Settle(Diagnostic found)
    {
        if (found.Severity != DiagnosticSeverity.Error) return found;
        var around = _known.Where(known => known.Body.Contains(found.Place)).OrderBy(known => known.Body.Length);
        if (around.FirstOrDefault() is not { Definition: not null } inmost) return found;
        if (!_users.TryGetValue(inmost.Definition, out var user))
        {
            return found with
            {
                Severity = DiagnosticSeverity.Warning,
                Message = $"{found.Message} (nothing uses {inmost.Name})",
                // It needs no way around it.
                Hint = found.Code == LoadContext.UnsupportedCode ? null : found.Hint,
                Example = null,
            };
        }

        return found.WithInstance(user);
    }
}
