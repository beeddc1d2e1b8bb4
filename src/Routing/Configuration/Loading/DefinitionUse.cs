using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Loading;

/// <summary>Tracks which <c>declare</c> and <c>template</c> bodies are instantiated. As in Alloy, an error in a body
/// counts only if the body is used; otherwise it is a warning.</summary>
internal sealed class DefinitionUse
{
    private readonly List<(ModuleDefinition Definition, SourcePlace Body, string Name)> _known = [];
    private readonly Dictionary<ModuleDefinition, string> _users = new(ReferenceEqualityComparer.Instance);

    /// <param name="definition">A declaration or a template.</param>
    /// <param name="body">The location of the definition's body.</param>
    /// <param name="name">The definition's name in messages.</param>
    public void Add(ModuleDefinition definition, SourcePlace body, string name) => _known.Add((definition, body, name));

    /// <summary>Records that a definition is used, or will be used once more exports are known.</summary>
    /// <param name="user">The suffix that names the instance in messages; "" if there is none.</param>
    public void Mark(ModuleDefinition definition, string user) => _users.TryAdd(definition, user);

    /// <summary>Turns an error in an unused definition into a warning, and adds the instance's name to an error in a
    /// used one.</summary>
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
                // An unused block needs no workaround.
                Hint = found.Code == LoadContext.UnsupportedCode ? null : found.Hint,
                Example = null,
            };
        }

        return found.WithInstance(user);
    }
}
