#include "sim/linux/images/catalog.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "nodes/base/json/json.h"
#include "sim/linux/images/tar_reader.h"

namespace plumbline::images {
namespace {

using nlohmann::json;
using Texts = std::vector<std::string>;

constexpr std::size_t kDigestDigits = 64;
constexpr int kManifestsMax = 1000;

// Tools write null for what is not set.
template <class Value>
Value member_of(const json& object, const char* name, Value otherwise = {}) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? otherwise : found->template get<Value>();
}

const json& part_of(const json& object, const char* name) {
  static const json missing;
  return object.contains(name) ? object.at(name) : missing;
}

std::string path_of_blob(const json& descriptor) {
  std::string digest = descriptor.at("digest");
  std::ranges::replace(digest, ':', '/');
  return "blobs/" + digest;
}

// Each form of an archive names a document by its digest.
std::string read_verified(const ReadDocument& read, const std::string& path) {
  const std::optional<std::string> text = read(path);
  if (!text) throw BadImage("it is damaged: " + path + " is missing");
  const std::string stem = std::filesystem::path(path).stem();
  if (stem.size() >= kDigestDigits && !digest_of(*text).ends_with(stem))
    throw BadImage("it is damaged: " + path + " does not have its digest");
  return *text;
}

struct LayoutReader {
  void add_index(const json& index, const Texts& names_above) {
    for (const json& descriptor : index.at("manifests")) {
      if (++manifests > kManifestsMax) throw BadImage("it has more than 1,000 manifests");
      // An archive has the index of all platforms, but often the blobs of only one.
      if (!names_above.empty() && !read(path_of_blob(descriptor))) continue;
      Texts names = names_above;
      names.push_back("@" + descriptor.at("digest").get<std::string>());
      const json& notes = part_of(descriptor, "annotations");
      const auto tag =
          member_of(notes, "io.containerd.image.name",
                    member_of<std::string>(notes, "org.opencontainers.image.ref.name"));
      if (!tag.empty())
        names.push_back(tag.find_first_of(":/") == tag.npos ? repository + ":" + tag : tag);
      const json manifest = parse_json_or_throw(read_verified(read, path_of_blob(descriptor)));
      if (manifest.contains("manifests")) {
        add_index(manifest, names);
      } else {
        add_image(manifest, names);
      }
    }
  }

  void add_image(const json& manifest, const Texts& names) {
    ListedImage image{names, read_verified(read, path_of_blob(manifest.at("config"))), {}};
    for (const json& layer : manifest.at("layers")) image.layers.push_back(path_of_blob(layer));
    images.push_back(std::move(image));
  }

  const ReadDocument& read;
  const std::string& repository;
  std::vector<ListedImage>& images;
  int manifests = 0;
};

struct ImageName {
  explicit ImageName(std::string text) {
    if (const std::size_t at = text.find('@'); at != text.npos) {
      rest = text.substr(at);
      return;
    }
    const std::string first = text.substr(0, text.find('/'));
    if (first != text && (first.find_first_of(".:") != first.npos || first == "localhost"))
      text.erase(0, (registry = first).size() + 1);
    if (text.starts_with("library/")) text.erase(0, text.find('/') + 1);
    rest = text.find(':') == text.npos ? text + ":latest" : text;
  }

  std::string registry;
  std::string rest;
};

}  // namespace

std::vector<ListedImage> list_images(const ReadDocument& read, const std::string& repository) {
  std::vector<ListedImage> images;
  const auto saved = read("manifest.json"), index = read("index.json");
  if (!saved && !index) throw BadImage("it has neither manifest.json nor index.json");
  for (const json& one : parse_json_or_throw(saved.value_or("[]"))) {
    images.push_back({member_of<Texts>(one, "RepoTags"), read_verified(read, one.at("Config")),
                      member_of<Texts>(one, "Layers")});
  }
  if (index) LayoutReader{read, repository, images}.add_index(parse_json_or_throw(*index), {});
  return images;
}

// Docker leaves out its default registry, and Podman adds one to each name.
std::vector<ListedImage> images_named(const std::vector<ListedImage>& all,
                                      const std::string& name) {
  const ImageName wanted(name);
  std::vector<ListedImage> exact, similar;
  for (const ListedImage& image : all) {
    for (const std::string& text : image.names) {
      const ImageName own(text);
      if (own.rest != wanted.rest) continue;
      if (own.registry == wanted.registry) exact.push_back(image);
      if (own.registry.empty() || wanted.registry.empty()) similar.push_back(image);
    }
  }
  return exact.empty() ? similar : exact;
}

std::string platform_of(const std::string& configuration) {
  const json all = parse_json_or_throw(configuration);
  return member_of<std::string>(all, "os", "unknown") + "/" +
         member_of<std::string>(all, "architecture", "unknown");
}

Texts layer_digests_of(const std::string& configuration) {
  return member_of<Texts>(parse_json_or_throw(configuration).at("rootfs"), "diff_ids");
}

Image image_of(const std::string& configuration) {
  const json all = parse_json_or_throw(configuration);
  const json& own = part_of(all, "config");
  const json& check = part_of(own, "Healthcheck");
  const auto time = [&](const char* name) {
    return Duration{member_of<std::int64_t>(check, name)};
  };
  std::set<std::string> volumes;
  for (const auto& [path, unused] : member_of<json::object_t>(own, "Volumes"))
    volumes.insert(("/" / std::filesystem::path(path) / "").lexically_normal().parent_path());
  return {.digest = digest_of(configuration),
          .folder = "",
          .entrypoint = member_of<Texts>(own, "Entrypoint"),
          .command = member_of<Texts>(own, "Cmd"),
          .environment = member_of<Texts>(own, "Env"),
          .user = member_of<std::string>(own, "User"),
          .working_folder = member_of<std::string>(own, "WorkingDir"),
          .stop_signal = member_of<std::string>(own, "StopSignal"),
          .health_check = {member_of<Texts>(check, "Test"), time("Interval"), time("Timeout"),
                           time("StartPeriod"), member_of<int>(check, "Retries")},
          .volumes = {volumes.begin(), volumes.end()}};
}

}  // namespace plumbline::images
