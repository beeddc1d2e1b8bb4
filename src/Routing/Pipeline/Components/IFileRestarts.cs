namespace Weir.Routing.Pipeline.Components;

/// <summary>A file source that lets an operator read a file again from its start, or skip to its end.</summary>
public interface IFileRestarts
{
    /// <param name="path">The path as it appears in <see cref="IComponent.Status"/>.</param>
    /// <param name="atEnd">True to skip the unread data, false to read the whole file again.</param>
    /// <returns>False if the component does not read this file.</returns>
    bool TryRestart(string path, bool atEnd);
}
