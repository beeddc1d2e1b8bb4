namespace Weir.Routing.Pipeline.Components;

/// <summary>A component with option records outside its arguments, such as the entries of a tenants file.</summary>
internal interface ILoadedOptions
{
    /// <summary>The option records that the component has loaded. May be read from any thread.</summary>
    IEnumerable<object> LoadedOptions { get; }
}
