namespace Weir.Routing.Foundation.Faults;

internal static class FileFaults
{
}
