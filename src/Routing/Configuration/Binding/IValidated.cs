using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Binding;

/// <summary>An option record with rules that no attribute states, such as "only one of these".</summary>
public interface IValidated
{
    /// <summary>Reports every rule that the filled record breaks. It is not called if one of the record's own
    /// attributes has an error, or has a value that is still unknown, such as another component's export during <c>weir
    /// validate</c>. Unknown receivers, handlers, rules and targets do not prevent the call, and have their defaults
    /// during it, so a rule must not object to their absence.</summary>
    void Validate(OptionProblems problems);
}

/// <summary>Collects the errors and warnings from validating an option record.</summary>
public sealed class OptionProblems
{
    private readonly List<(string? Name, string Message, string? Hint)> _items = [];
    private readonly List<(string Name, string Message, string? Hint, string Code)> _warnings = [];

    /// <summary>The errors, in order of discovery. Name is null if the error concerns the whole block.</summary>
    public IReadOnlyList<(string? Name, string Message, string? Hint)> Items => _items;

    /// <summary>Warnings about arguments that load but do not have the intended effect, in order of
    /// discovery.</summary>
    public IReadOnlyList<(string Name, string Message, string? Hint, string Code)> Warnings => _warnings;

    /// <summary>Adds an error about one argument or nested block.</summary>
    /// <param name="name">The name of the argument or block in the configuration.</param>
    /// <param name="message">The error text, which is shown after the name. It must not contain a secret.</param>
    /// <param name="hint">The remedy, if there is one.</param>
    public void Add(string name, string message, string? hint = null) => _items.Add((name, message, hint));

    /// <summary>Adds an error about the whole block. The message is shown after the block's name.</summary>
    public void AddToBlock(string message, string? hint = null) => _items.Add((null, message, hint));

    /// <summary>Warns that an argument or nested block does not have the intended effect. The configuration still
    /// loads.</summary>
    /// <inheritdoc cref="Add" path="/param"/>
    public void Warn(string name, string message, string? hint = null) =>
        _warnings.Add((name, message, hint, Diagnostic.NoEffect));

    /// <summary>Reports a setting that Promtail or Alloy starts with, but with which the component cannot work. See
    /// <see cref="Diagnostic.Unusable"/>.</summary>
    /// <inheritdoc cref="Add" path="/param"/>
    public void AddUnusable(string name, string message, string? hint = null) =>
        _warnings.Add((name, message, hint, Diagnostic.Unusable));
}
