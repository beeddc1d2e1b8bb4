namespace Weir.Routing.Pipeline.Components;

/// <summary>The arguments of a component whose work can be divided among the nodes that run it.</summary>
public interface IClusteredOptions
{
    /// <summary>Whether the work is divided among the nodes.</summary>
    bool IsClustered { get; }
}

/// <summary>Divides the work of clustered components over the live nodes that have them.</summary>
public interface IWorkSharing
{
    /// <param name="component">The id of the component, which is the same on all nodes.</param>
    /// <param name="work">A hash of the piece of work, the same on all nodes.</param>
    /// <returns>False while the work is assigned to another node.</returns>
    bool IsOurs(string component, ulong work);
}
