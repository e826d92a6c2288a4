#include "sim/linux/images/image.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <new>
#include <set>
#include <system_error>

#include "nodes/base/for_terminal.h"
#include "nodes/base/json/json.h"
#include "sim/linux/images/cache.h"
#include "sim/linux/images/tar_reader.h"

namespace plumbline::images {
namespace {

namespace fs = std::filesystem;

constexpr const char* kPlatform = "linux/amd64";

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

std::string joined(const std::set<std::string>& texts) {
  std::string all;
  for (const std::string& text : texts) all += (all.empty() ? "" : ", ") + text;
  return all;
}

ListedImage choose_image(const std::vector<ListedImage>& all) {
  std::map<std::string, ListedImage> fitting;  // by configuration
  std::set<std::string> platforms, tags;
  for (const ListedImage& image : all) {
    const std::string platform = platform_of(image.configuration);
    if (platform == kPlatform) fitting.emplace(image.configuration, image);
    if (platform != "unknown/unknown") platforms.insert(platform);  // that of an attestation
    for (const std::string& name : image.names) {
      if (!name.starts_with('@')) tags.insert(name);
    }
  }
  if (fitting.size() > 1)
    throw BadImage("it has several images (" + joined(tags) + ")", "give the name of one");
  if (platforms.empty()) throw BadImage("it has no image");
  if (fitting.empty()) {
    throw BadImage("it is for " + joined(platforms) + ", but simulated hosts are " + kPlatform,
                   std::string("pull or build it with --platform ") + kPlatform);
  }
  return fitting.begin()->second;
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

Result<Image> open_named(const Cache& cache, const std::string& name, const fs::path& folder) {
  std::vector<ListedImage> all;
  std::map<std::string, fs::path> sources;  // by configuration
  std::string unreadable;
  for (const fs::path& source : sources_near(folder)) {
    try {
      const auto list = [&] { return cache.list(source, /*is_named=*/false); };
      for (const ListedImage& image : reading(source, list)) {
        if (images_named({image}, name).empty()) continue;
        all.push_back(image);
        sources.emplace(image.configuration, source);
      }
    } catch (const BadImage& bad) {
      unreadable += "; cannot read " + bad.cause;
    }
  }
  const std::vector<ListedImage> named = images_named(all, name);
  if (!named.empty()) {
    std::set<std::string> files;
    for (const ListedImage& image : named) files.insert(sources.at(image.configuration));
    if (files.size() > 1) throw BadImage("it differs in " + joined(files), "remove all but one");
    const fs::path source = *files.begin();
    return reading(source, [&] { return cache.unpack(source, choose_image(named)); });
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
                            "/" + file + ".tar " + name + "`" + unreadable)};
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
