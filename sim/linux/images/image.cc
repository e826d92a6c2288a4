#include "sim/linux/images/image.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <new>
#include <ranges>
#include <set>
#include <system_error>

#include "nodes/base/for_terminal.h"
#include "nodes/base/json/json.h"
#include "sim/linux/images/cache.h"
#include "sim/linux/images/tar_reader.h"

namespace plumbline::images {
namespace {

namespace fs = std::filesystem;

bool looks_like_image(const fs::path& path) {
  std::error_code error;
  if (fs::is_directory(path, error))
    return fs::exists(path / "oci-layout", error) || fs::exists(path / "repositories", error);
  return path.extension() == ".tar" || path.extension() == ".tgz" ||
         path.stem().extension() == ".tar";
}

bool is_name(const std::string& reference) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0; };
  return !reference.empty() && is_plain(reference[0]) &&
         std::ranges::all_of(reference, [&](char c) {
           return is_plain(c) || std::string_view("._-/:@").find(c) != std::string_view::npos;
         });
}

ListedImage choose_image(const std::vector<ListedImage>& all) {
  const std::vector<ListedImage> best = best_images(all, "");
  if (best.size() == 1) return best.front();
  std::set<std::string> tags;
  for (const ListedImage& image : best) tags.insert_range(image.names);
  std::erase_if(tags, [](const std::string& name) { return name.starts_with('@'); });
  throw BadImage("it has several images (" + joined(tags) + ")", "give the name of one");
}

// Adds the source to what is wrong with it.
template <class Work>
auto reading(const fs::path& source, const Work& work) {
  try {
    return work();
  } catch (const BadImage& bad) {
    throw BadImage(source.string() + ": " + bad.cause, bad.remedy);
  } catch (const nlohmann::json::exception& error) {
    throw BadImage(source.string() + ": it is damaged: " + error.what());
  } catch (const std::bad_alloc&) {
    throw BadImage(source.string() + ": it does not fit into the memory", "use a smaller image");
  }
}

std::set<fs::path> sources_near(const fs::path& folder) {
  std::set<fs::path> sources;
  std::error_code missing;
  for (const fs::path& place : {folder, folder / "images"}) {
    for (const auto& entry : fs::directory_iterator(place, missing)) {
      if (looks_like_image(entry)) sources.insert(entry.path().lexically_normal());
    }
  }
  return sources;
}

std::string sources_of(const std::vector<ListedImage>& images) {
  return joined({std::from_range, std::views::transform(images, &ListedImage::source)});
}

// Docker's classic store saves neither the name nor the digest of an image that is pinned by its
// digest. So the name of the file stands in for them.
bool is_saved_for(const fs::path& source, const std::string& name) {
  const std::size_t at = name.find("@sha256:");
  return at != name.npos &&
         source.filename().string().contains("sha256-" + name.substr(name.rfind(':') + 1) + ".");
}

Result<Image> open_named(const Cache& cache, const std::string& name, const fs::path& folder) {
  std::vector<ListedImage> named;
  std::string unreadable;
  for (const fs::path& source : sources_near(folder)) {
    try {
      auto all = reading(source, [&] { return cache.list(source, /*is_named=*/false); });
      for (ListedImage& image : all) image.source = source;
      const std::vector<ListedImage> own = images_named(all, name);
      named.append_range(own.empty() && is_saved_for(source, name) ? all : own);
    } catch (const BadImage& bad) {
      unreadable += "; cannot read " + bad.cause;
    }
  }
  if (!named.empty()) {
    const auto best = reading(sources_of(named), [&] { return best_images(named, name); });
    const std::string& source = best.front().source;
    if (sources_of(best) != source)
      throw BadImage("it differs in " + sources_of(best), "remove all but one");
    return reading(source, [&] { return cache.unpack(source, choose_image(best)); });
  }
  if (auto image =
          reading("the engine's archive", [&] { return cache.ask_engines(name, choose_image); }))
    return *image;
  std::string file = name;
  std::ranges::replace_if(file, [](char c) { return c == '/' || c == ':' || c == '@'; }, '-');
  const std::string images = (folder / "images").lexically_normal();
  return Error{Errc::kNotFound,
               for_terminal("no archive in " + images + " has the image " + name +
                            ", nor has Docker or Podman; make one with `docker save -o " + images +
                            "/" + file + ".tar " + with_tag(name) + "`" + unreadable)};
}

}  // namespace

Result<Image> open_image(const std::string& reference, const std::string& folder) {
  const auto failure = [&](Errc code, const std::string& cause) {
    return Error{code, for_terminal("cannot use the image " + reference + ": " + cause)};
  };
  try {
    const fs::path base = folder.empty() ? "." : folder;
    const fs::path path = (base / reference).lexically_normal();
    if (is_name(reference) && !looks_like_image(path)) return open_named(Cache(), reference, base);
    if (std::error_code error; reference.empty() || !fs::exists(path, error))
      return failure(Errc::kNotFound, "there is no such file; make it with `docker save -o " +
                                          path.string() + " NAME`");
    const Cache cache;
    return reading(path, [&] {
      return cache.unpack(path, choose_image(cache.list(path, /*is_named=*/true)));
    });
  } catch (const BadImage& bad) {
    return failure(Errc::kInvalid, bad.cause + "; " + bad.remedy);
  } catch (const std::system_error& error) {
    return failure(Errc::kIo, std::string(error.what()) +
                                  "; free some space, or set XDG_CACHE_HOME to another folder");
  }
}

}  // namespace plumbline::images
