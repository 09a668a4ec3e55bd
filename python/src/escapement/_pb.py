# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIkgKEkFwcGVuZEl0ZW1zUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NvbW1hbmQYAiABKAxSB2NvbW1hbmQiKwoTQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRIUCgVjb2RlcxgBIAMoDVIFY29kZXMiUQoRUmVhZFN0cmVhbVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIWCgZvZmZzZXQYAyABKANSBm9mZnNldCJbChJSZWFk"
    "U3RyZWFtUmVzcG9uc2USLwoFaXRlbXMYASADKAsyGS5lc2NhcGVtZW50LnYxLlN0cmVhbUl0ZW1SBWl0"
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCKCAQoKU3RyZWFtSXRlbRIQCgNydW4YASABKAxSA3J1bhIS"
    "CgRzdGVwGAIgASgJUgRzdGVwEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFAoFdmFsdWUYBCABKAxS"
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQiSAoIU2l0ZUNhbGwSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhISCgRub2RlGAIgASgJUgRub2RlEg4KAmlkGAMgASgJUgJpZCJsCg9FeGNo"
    "YW5nZVJlcXVlc3QSKwoEY2FsbBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuU2l0ZUNhbGxSBGNhbGwSGAoH"
    "Y29udHJvbBgCIAEoDFIHY29udHJvbBISCgRkYXRhGAMgASgMUgRkYXRhIigKEEV4Y2hhbmdlUmVzcG9u"
    "c2USFAoFcmVwbHkYASABKAxSBXJlcGx5IqMBCg9TeW5jU2l0ZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEo"
    "BFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEhYKBnN0YXR1cxgDIAEoDFIGc3RhdHVz"
    "EiEKDGNsb2NrX29mZnNldBgEIAEoA1ILY2xvY2tPZmZzZXQSIQoMZmlsZV92ZXJzaW9uGAUgASgJUgtm"
    "aWxlVmVyc2lvbiLLAQoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASABKAhSBnJlc2VuZBIbCglm"
    "aWxlX25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEoCVILZmlsZVZlcnNpb24S"
    "GwoJZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUgASgJUglmaWxlRXJyb3IS"
    "IwoNcG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsIqsBCg9PcGVuU2l0ZVJlcXVlc3QSMgoG"
    "d29ya2VyGAEgASgLMhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdFIGd29ya2VyEhgKB2NsdXN0ZXIY"
    "AiABKAlSB2NsdXN0ZXISFAoFZXBvY2gYAyABKARSBWVwb2NoEhoKCGF0dGFjaGVkGAQgASgIUghhdHRh"
    "Y2hlZBIYCgdyZWZ1c2VkGAUgASgIUgdyZWZ1c2VkImAKEE9wZW5TaXRlUmVzcG9uc2USGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEhgKB3JlZnVzYWwYAyABKAlS"
    "B3JlZnVzYWwi/AUKC09wZW5SZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUSFAoFdGFza3MYAiADKAlS"
    "BXRhc2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIYCgdwcm9jZXNzGAQgASgGUgdwcm9jZXNzEhIKBGxh"
    "c3QYBSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiABKANSCHBhdGllbmNlEhAKA2FwcBgHIAEoCVIDYXBw"
    "Eh4KCmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRpb24SFgoGcXVldWVzGAkgAygJUgZxdWV1ZXMSFAoF"
    "bGV2ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgLIAMoCzImLmVzY2FwZW1lbnQudjEuT3BlblJlcXVl"
    "c3QuTGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNvdXJjZXMYDCADKAsyKS5lc2NhcGVtZW50LnYxLk9w"
    "ZW5SZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNvdXJjZXMSFAoFcGFja3MYDSABKAhSBXBhY2tzEkQK"
    "CGRlZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5EZWZhdWx0c0VudHJ5Ughk"
    "ZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyABKAxSDmRlZmF1bHRSZWNvcmRzEj8KDXByZXZpb3Vz"
    "X2V4aXQYKCABKAsyGi5lc2NhcGVtZW50LnYxLlByb2Nlc3NFeGl0UgxwcmV2aW91c0V4aXQaOQoLTGFi"
    "ZWxzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ARo8Cg5SZXNv"
    "dXJjZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBGjsKDURl"
    "ZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASLxAQoL"
    "UHJvY2Vzc0V4aXQSGAoHY2x1c3RlchgBIAEoCVIHY2x1c3RlchIYCgdzZXNzaW9uGAIgASgEUgdzZXNz"
    "aW9uEhQKBWNhdXNlGAMgASgNUgVjYXVzZRIUCgVsaXZlZBgEIAEoA1IFbGl2ZWQSGAoHc3VtbWFyeRgF"
    "IAEoCVIHc3VtbWFyeRIWCgZyZXBvcnQYBiABKAlSBnJlcG9ydBISCgR0YXNrGAcgASgJUgR0YXNrEhQK"
    "BXF1ZXVlGAggASgJUgVxdWV1ZRIQCgNydW4YCSABKAxSA3J1bhIUCgVmZW5jZRgKIAEoBFIFZmVuY2Ui"
    "jAEKDE9wZW5SZXNwb25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEh8KC21heF9wYXlsb2FkGAIg"
    "ASgNUgptYXhQYXlsb2FkEhgKB2NsdXN0ZXIYAyABKAlSB2NsdXN0ZXISJwoPZGVmYXVsdHNfc3RvcmVk"
    "GB4gASgIUg5kZWZhdWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNSZXF1ZXN0EhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24SSwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVx"
    "dWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYAyABKAxSDmRlZmF1"
    "bHRSZWNvcmRzGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlS"
    "BXZhbHVlOgI4ASIVChNTZXREZWZhdWx0c1Jlc3BvbnNlItwCCg5EZWNsYXJlUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVudC52MS5TY2hlZHVsZUZp"
    "bGVSBWZpbGVzEjsKCXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVSZWNvcmRS"
    "CXNjaGVkdWxlcxJBCgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXF1ZXN0LlF1"
    "ZXVlc0VudHJ5UgZxdWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpvbmUYBiABKAlSBHpvbmUS"
    "GAoHY2x1c3RlchgHIAEoCVIHY2x1c3Rlcho5CgtRdWV1ZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIU"
    "CgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYKDFNjaGVkdWxlRmlsZRISCgRuYW1lGAEgASgJUgRuYW1l"
    "EhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2NoZWR1bGVSZWNvcmQSGAoHY29tbWFuZBgBIAEoDFIHY29t"
    "bWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5hbWUiRwoPRGVjbGFyZVJlc3BvbnNlEhoKCHdhcm5pbmdz"
    "GAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5nGAIgASgJUgdwZW5kaW5nItMBCgpGcm9tV29ya2VyEi8K"
    "BmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQudjEuQXR0YWNoSABSBmF0dGFjaBIvCgZjcmVkaXQYAiAB"
    "KAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgAUgZjcmVkaXQSKQoEcGluZxgDIAEoCzITLmVzY2FwZW1l"
    "bnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGlyZRgEIAEoCzIVLmVzY2FwZW1lbnQudjEuUmV0aXJlSABS"
    "BnJldGlyZUIHCgVmcmFtZSKwAwoKRnJvbUxlYWRlchI1CghhdHRhY2hlZBgBIAEoCzIXLmVzY2FwZW1l"
    "bnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQSMgoHcmVmdXNlZBgCIAEoCzIWLmVzY2FwZW1lbnQudjEu"
    "UmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2lnbhgDIAEoCzIVLmVzY2FwZW1lbnQudjEuQXNzaWduSABS"
    "BmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5lc2NhcGVtZW50LnYxLkNhbmNlbEgAUgZjYW5jZWwSKQoE"
    "cG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEuUG9uZ0gAUgRwb25nEjIKB3JldGlyZWQYBiABKAsyFi5l"
    "c2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0aXJlZBI1CghmcmFnbWVudBgUIAEoCzIXLmVzY2FwZW1l"
    "bnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnQSNgoJc2l0ZV9jYWxsGDIgASgLMhcuZXNjYXBlbWVudC52"
    "MS5TaXRlQ2FsbEgAUghzaXRlQ2FsbEIHCgVmcmFtZSIyCghGcmFnbWVudBISCgRkYXRhGAEgASgMUgRk"
    "YXRhEhIKBGxhc3QYAiABKAhSBGxhc3QigwMKBkF0dGFjaBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9u"
    "EhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3JlZGl0GAMgASgLMhUuZXNjYXBlbWVudC52MS5DcmVkaXRS"
    "BmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNjYXBlbWVudC52MS5MZWFzZVIEaGVsZBIYCgdyZWNvcmRz"
    "GAUgASgIUgdyZWNvcmRzEhgKB2NsdXN0ZXIYBiABKAlSB2NsdXN0ZXISHAoJZnJhZ21lbnRzGBQgASgI"
    "UglmcmFnbWVudHMSLQoSaGVhcnRiZWF0X3RpbWVvdXRzGCggASgIUhFoZWFydGJlYXRUaW1lb3V0cxI+"
    "Chthc3NpZ25lZF9oZWFydGJlYXRfdGltZW91dHMYKSABKAhSGWFzc2lnbmVkSGVhcnRiZWF0VGltZW91"
    "dHMSEgoEc2l0ZRgyIAEoCFIEc2l0ZRIdCgpzaXRlX2NhbGxzGDMgASgIUglzaXRlQ2FsbHMiTAoGQ3Jl"
    "ZGl0EhAKA2FueRgBIAEoDVIDYW55EhoKCGNyaXRpY2FsGAIgASgNUghjcml0aWNhbBIUCgVzbG90cxgD"
    "IAEoDVIFc2xvdHMikwIKBFBpbmcSEgoEc2VudBgBIAEoA1IEc2VudBISCgR3YWxsGAIgASgDUgR3YWxs"
    "EicKBHNhaWQYAyADKAsyEy5lc2NhcGVtZW50LnYxLlNhaWRSBHNhaWQSFAoFcGF1c2UYBCABKANSBXBh"
    "dXNlEhYKBmhlYWx0aBgFIAEoDVIGaGVhbHRoEiEKDGhlYWx0aF9jYXVzZRgGIAEoCVILaGVhbHRoQ2F1"
    "c2USHwoLbWVtb3J5X3VzZWQYByABKARSCm1lbW9yeVVzZWQSKQoQbWVtb3J5X2F2YWlsYWJsZRgIIAEo"
    "BFIPbWVtb3J5QXZhaWxhYmxlEh0KCnJvdW5kX3RyaXAYCSABKANSCXJvdW5kVHJpcCJMCgRTYWlkEhQK"
    "BWZlbmNlGAEgASgEUgVmZW5jZRIaCghwcm9ncmVzcxgCIAEoAVIIcHJvZ3Jlc3MSEgoEbm90ZRgDIAEo"
    "CVIEbm90ZSIICgZSZXRpcmUiSgoIQXR0YWNoZWQSEgoEdGVybRgBIAEoBFIEdGVybRIqCgVlbmRlZBgC"
    "IAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIncKB1JlZnVzZWQSLAoDd2h5GAEgASgOMhou"
    "ZXNjYXBlbWVudC52MS5SZWZ1c2VkLldoeVIDd2h5Ij4KA1doeRILCgdVTktOT1dOEAASDwoLTk9UX0xF"
    "QURJTkcQARIOCgpOT19TRVNTSU9OEAISCQoFRU5ERUQQAyJhCgZBc3NpZ24SDgoCYXQYASABKANSAmF0"
    "Ei0KBHJ1bnMYAiADKAsyGS5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnRSBHJ1bnMSGAoHcmVjb3JkcxgD"
    "IAEoDFIHcmVjb3JkcyLlBQoKQXNzaWdubWVudBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEo"
    "BFIFZmVuY2USEAoDZHVlGAMgASgDUgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFzaxIUCgVpbnB1dBgFIAEo"
    "DFIFaW5wdXQSGAoHYXR0ZW1wdBgGIAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0GAcgASgDUgd0aW1lb3V0"
    "EhoKCHNjaGVkdWxlGAggASgJUghzY2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQYCSABKANSC3NjaGVkdWxl"
    "ZEF0EiAKC3RyYWNlcGFyZW50GAogASgJUgt0cmFjZXBhcmVudBIeCgpjaGVja3BvaW50GAsgASgMUgpj"
    "aGVja3BvaW50EjcKBG1ldGEYDCADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuTWV0YUVudHJ5"
    "UgRtZXRhEjcKBHVzZXMYDSADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnQuVXNlc0VudHJ5UgR1"
    "c2VzEicKD2lkZW1wb3RlbmN5X2tleRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkSHAoJZXhjbHVzaXZlGA8g"
    "ASgIUglleGNsdXNpdmUSIAoMYXRfbW9zdF9vbmNlGBAgASgIUgphdE1vc3RPbmNlEh0KCmlucHV0X2Zy"
    "b20YESABKAxSCWlucHV0RnJvbRIrChFoZWFydGJlYXRfdGltZW91dBgSIAEoA1IQaGVhcnRiZWF0VGlt"
    "ZW91dBIlCg5pbnB1dF9zY2hlZHVsZRgZIAEoCVINaW5wdXRTY2hlZHVsZRo3CglNZXRhRW50cnkSEAoD"
    "a2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ARo3CglVc2VzRW50cnkSEAoDa2V5"
    "GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ASI0CgZDYW5jZWwSKgoFZW5kZWQYASAD"
    "KAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCKSAQoEUG9uZxISCgRzZW50GAEgASgDUgRzZW50"
    "EhsKCXNlbnRfd2FsbBgCIAEoA1IIc2VudFdhbGwSEAoDZ290GAMgASgDUgNnb3QSGQoIZ290X3dhbGwY"
    "BCABKANSB2dvdFdhbGwSDgoCYXQYBSABKANSAmF0EhwKCWNvbnRlc3RlZBgyIAEoCFIJY29udGVzdGVk"
    "IgkKB1JldGlyZWQiLwoFTGVhc2USEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNl"
    "IqUBCgVFbmRlZBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USKgoDd2h5GAMg"
    "ASgOMhguZXNjYXBlbWVudC52MS5FbmRlZC5XaHlSA3doeSJICgNXaHkSCwoHVU5LTk9XThAAEggKBExP"
    "U1QQARIMCghDQU5DRUxFRBACEg0KCVRJTUVEX09VVBADEg0KCVBSRUVNUFRFRBAEIuQDCgZSZXBvcnQS"
    "EAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEjcKB291dGNvbWUYAyABKA4yHS5l"
    "c2NhcGVtZW50LnYxLlJlcG9ydC5PdXRjb21lUgdvdXRjb21lEhgKB3N0YXJ0ZWQYBCABKANSB3N0YXJ0"
    "ZWQSGgoIZmluaXNoZWQYBSABKANSCGZpbmlzaGVkEhYKBnJlc3VsdBgGIAEoDFIGcmVzdWx0EhQKBWVy"
    "cm9yGAcgASgJUgVlcnJvchIaCghwYW5pY2tlZBgIIAEoCFIIcGFuaWNrZWQSFAoFZGVsYXkYCSABKANS"
    "BWRlbGF5Ei4KE2hlYXJ0YmVhdF90aW1lZF9vdXQYCiABKAhSEWhlYXJ0YmVhdFRpbWVkT3V0IrIBCgdP"
    "dXRjb21lEgsKB1VOS05PV04QABINCglTVUNDRUVERUQQARIKCgZGQUlMRUQQAhINCglQRVJNQU5FTlQQ"
    "AxIPCgtSRVRSWV9BRlRFUhAEEgsKB1NOT09aRUQQBRIMCghSRUxFQVNFRBAGEg8KC0lOVEVSUlVQVEVE"
    "EAcSDAoIQ0FOQ0VMRUQQCRIOCgpVTlJFQURBQkxFEAoSCQoFV0FJVFMQCxIKCgZNSVNGSVQQDSJ0Cg1S"
    "ZXBvcnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SLwoHcmVwb3J0cxgCIAMoCzIVLmVz"
    "Y2FwZW1lbnQudjEuUmVwb3J0UgdyZXBvcnRzEhgKB3JlY29yZHMYAyABKAxSB3JlY29yZHMiJAoOUmVw"
    "b3J0UmVzcG9uc2USEgoEbGF0ZRgBIAMoDVIEbGF0ZSJpChFDaGVja3BvaW50UmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRIS"
    "CgRkYXRhGAQgASgMUgRkYXRhIhQKEkNoZWNrcG9pbnRSZXNwb25zZSJZCgpTYXlSZXF1ZXN0EhgKB3Nl"
    "c3Npb24YASABKARSB3Nlc3Npb24SMQoIc3BlZWNoZXMYAiADKAsyFS5lc2NhcGVtZW50LnYxLlNwZWVj"
    "aFIIc3BlZWNoZXMijQEKBlNwZWVjaBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVu"
    "Y2USGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIWCgZvZmZzZXQYBCABKANSBm9mZnNldBIpCgVsaW5l"
    "cxgFIAMoCzITLmVzY2FwZW1lbnQudjEuTGluZVIFbGluZXMidAoETGluZRIWCgZudW1iZXIYASABKANS"
    "Bm51bWJlchISCgR0aW1lGAIgASgDUgR0aW1lEhYKBnNvdXJjZRgDIAEoCVIGc291cmNlEhQKBWxldmVs"
    "GAQgASgRUgVsZXZlbBISCgR0ZXh0GAUgASgJUgR0ZXh0Ig0KC1NheVJlc3BvbnNlInkKC1dhaXRSZXF1"
    "ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyAB"
    "KARSBWZlbmNlEhQKBXF1ZXVlGAQgASgJUgVxdWV1ZRISCgRiYWNrGAUgASgIUgRiYWNrIiQKDFdhaXRS"
    "ZXNwb25zZRIUCgVhZ2FpbhgBIAEoCFIFYWdhaW4ixAIKDFN0ZXBzUmVxdWVzdBIYCgdzZXNzaW9uGAEg"
    "ASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgEUgVmZW5jZRISCgNhZGQY"
    "BCABKAxIAFIDYWRkEhIKA2dldBgFIAEoDEgAUgNnZXQSFgoFYXdhaXQYBiABKAxIAFIFYXdhaXQSGAoG"
    "Y2FuY2VsGAcgASgMSABSBmNhbmNlbBIUCgRsaXZlGAggASgNSABSBGxpdmUSFgoFbGV2ZWwYFCABKAhI"
    "AFIFbGV2ZWwSLQoRYnJvYWRjYXN0X3RhcmdldHMYFSABKAhIAFIQYnJvYWRjYXN0VGFyZ2V0cxIeCglp"
    "bmhlcml0ZWQYFiABKAlIAFIJaW5oZXJpdGVkEhQKBHBhZ2UYFyABKAxIAFIEcGFnZUIFCgNhc2si9gEK"
    "DVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgMUgZyZWNvcmQSFgoGbWlzc2VkGAIgASgIUgZtaXNz"
    "ZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0GAQgASgNUgRsYXN0EhQKBWxldmVsGBQgASgNUgVs"
    "ZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoDFIQYnJvYWRjYXN0VGFyZ2V0cxIYCgdzZXR0bGVk"
    "GBYgAygMUgdzZXR0bGVkEhwKCXVuc2V0dGxlZBgXIAMoDFIJdW5zZXR0bGVkEhIKBG5leHQYGCABKAxS"
    "BG5leHQiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24iDwoNQ2xvc2VSZXNw"
    "b25zZSKaAQoORW5xdWV1ZVJlcXVlc3QSFAoFY2FsbHMYASABKAxSBWNhbGxzEiAKC3RyYWNlcGFyZW50"
    "GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5zGAMgAygLMhcuZXNjYXBlbWVudC52MS5OYW1lZFJ1blIE"
    "cnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJUgx0cmFjZUNvbnRleHQinAEKCE5hbWVkUnVuEg4KAmlk"
    "GAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNrEhQKBWlucHV0GAMgASgMUgVpbnB1dBIYCgdvcHRp"
    "b25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUgASgDUgVkZWxheRIOCgJhdBgGIAEoA1ICYXQSFgoG"
    "dW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5xdWV1ZVJlc3BvbnNlEjYKCGV4aXN0aW5nGAEgAygLMhou"
    "ZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhpc3RpbmcSEgoEcnVucxgCIAMoDFIEcnVucyJZCgpS"
    "dW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndhaXRlchgCIAEoDFIGd2FpdGVyEiEKDHdhaXRl"
    "cl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVuUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4i"
    "SwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFzaxIQCgNrZXkYAiABKAlSA2tleRIWCgZ0ZW5h"
    "bnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2USEAoDcnVuGAEgASgMUgNydW4iSAoMV2F0Y2hS"
    "ZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIQCgNzZXEYAyABKARS"
    "A3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASABKAsyGy5lc2NhcGVtZW50LnYxLldhdGNoUmVx"
    "dWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1Ymxpc2hlchIaCghmaW5pc2hlZBgDIAEoCFII"
    "ZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVyGAEgASgMUgZmaWx0ZXIiNgoMTGlzdFJlc3Bv"
    "bnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgCIAEoCFIEbW9yZSIQCg5DYW5jZWxSZXNwb25z"
    "ZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhQK"
    "BXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgUIAEoCzIdLmVzY2FwZW1lbnQudjEuRXh0ZW5k"
    "ZWRTaWduYWxSCGV4dGVuZGVkImQKDkV4dGVuZGVkU2lnbmFsEhIKBG5hbWUYASABKAlSBG5hbWUSEAoD"
    "a2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxSBXN0YXJ0EhYKBnNlbmRlchgEIAEoDFIGc2VuZGVy"
    "IjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEoDFIDcnVuEhQKBWFnYWluGBUgASgIUgVhZ2FpbiIi"
    "Cg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLChFBd2FpdFJlcGx5UmVxdWVzdBIQCgNy"
    "dW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhAKA2tleRgDIAEoCVIDa2V5IioKEkF3YWl0"
    "UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkiZQoLTG9nc1JlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0ZW1wdBISCgRsYXN0GAMgASgNUgRsYXN0EhYKBmZv"
    "bGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNwb25zZRIxCghzcGVlY2hlcxgBIAMoCzIVLmVzY2Fw"
    "ZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVGYXVsdBISCgRuYW1lGAEgASgJUgRuYW1lEhAKA2tl"
    "eRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVuEhIKBHdoYXQYBCABKAlSBHdoYXQSHwoLcmV0cnlf"
    "YWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhpc3RpbmdSdW4SEgoEY2FsbBgBIAEoDVIEY2FsbBIQ"
    "CgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyABKAhSBm1lcmdlZCItChFSZXNjaGVkdWxlUmVxdWVz"
    "dBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIhQKElJlc2NoZWR1bGVSZXNwb25zZSJhChRFZGl0U2No"
    "ZWR1bGVzUmVxdWVzdBIWCgZhY3Rpb24YASABKAlSBmFjdGlvbhIxCgVlZGl0cxgCIAMoCzIbLmVzY2Fw"
    "ZW1lbnQudjEuU2NoZWR1bGVFZGl0UgVlZGl0cyKkAQoMU2NoZWR1bGVFZGl0Eg4KAmlkGAEgASgJUgJp"
    "ZBIWCgZmaWVsZHMYAiABKAxSBmZpZWxkcxIQCgNydW4YAyABKAxSA3J1bhI1CgZyZWNvcmQYBCABKAsy"
    "HS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVjb3JkUgZyZWNvcmQSIwoNem9uZV9yZXNvbHZlZBgFIAEo"
    "CFIMem9uZVJlc29sdmVkIlAKFUVkaXRTY2hlZHVsZXNSZXNwb25zZRI3CgdyZXN1bHRzGAEgAygLMh0u"
    "ZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlc3VsdFIHcmVzdWx0cyKaAQoOU2NoZWR1bGVSZXN1bHQSGAoH"
    "b3V0Y29tZRgBIAEoCVIHb3V0Y29tZRISCgRjb2RlGAIgASgNUgRjb2RlEhgKB21lc3NhZ2UYAyABKAlS"
    "B21lc3NhZ2USKgoFZmF1bHQYBCABKAsyFC5lc2NhcGVtZW50LnYxLkZhdWx0UgVmYXVsdBIUCgVmaWVs"
    "ZBgFIAEoCVIFZmllbGQirwIKFFJlYWRTY2hlZHVsZXNSZXF1ZXN0Eg4KAmlkGAEgASgJUgJpZBIYCgd0"
    "ZW5hbnRzGAIgAygJUgd0ZW5hbnRzEhQKBXRhc2tzGAMgAygJUgV0YXNrcxIWCgZxdWV1ZXMYBCADKAlS"
    "BnF1ZXVlcxIWCgZwcmVmaXgYBSABKAlSBnByZWZpeBISCgR0ZXh0GAYgASgJUgR0ZXh0EhsKCWJ5X3Bh"
    "dXNlZBgHIAEoCFIIYnlQYXVzZWQSFgoGcGF1c2VkGAggASgIUgZwYXVzZWQSGAoHZmFpbGluZxgJIAEo"
    "CFIHZmFpbGluZxIUCgVhZnRlchgKIAEoCVIFYWZ0ZXISFAoFbGltaXQYCyABKA1SBWxpbWl0EhgKB3Jl"
    "Y29yZHMYDCABKAhSB3JlY29yZHMiZgoVUmVhZFNjaGVkdWxlc1Jlc3BvbnNlEjkKCXNjaGVkdWxlcxgB"
    "IAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVJbmZvUglzY2hlZHVsZXMSEgoEbW9yZRgCIAEoCFIE"
    "bW9yZSL6AQoMU2NoZWR1bGVJbmZvEg4KAmlkGAEgASgJUgJpZBIYCgd2ZXJzaW9uGAIgASgEUgd2ZXJz"
    "aW9uEhIKBHRhc2sYAyABKAlSBHRhc2sSFAoFcXVldWUYBCABKAlSBXF1ZXVlEhYKBnRlbmFudBgFIAEo"
    "CVIGdGVuYW50EhYKBnBhdXNlZBgGIAEoCFIGcGF1c2VkEhoKCGRlY2xhcmVkGAcgASgIUghkZWNsYXJl"
    "ZBISCgRuZXh0GAggASgDUgRuZXh0Eh4KCmRlZmluaXRpb24YCSABKAxSCmRlZmluaXRpb24SFgoGcmVj"
    "b3JkGAogASgMUgZyZWNvcmQyrQQKB1dvcmtlcnMSPwoET3BlbhIaLmVzY2FwZW1lbnQudjEuT3BlblJl"
    "cXVlc3QaGy5lc2NhcGVtZW50LnYxLk9wZW5SZXNwb25zZRJACgRXb3JrEhkuZXNjYXBlbWVudC52MS5G"
    "cm9tV29ya2VyGhkuZXNjYXBlbWVudC52MS5Gcm9tTGVhZGVyKAEwARJFCgZSZXBvcnQSHC5lc2NhcGVt"
    "ZW50LnYxLlJlcG9ydFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlJlcG9ydFJlc3BvbnNlElEKCkNoZWNr"
    "cG9pbnQSIC5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5DaGVj"
    "a3BvaW50UmVzcG9uc2USPAoDU2F5EhkuZXNjYXBlbWVudC52MS5TYXlSZXF1ZXN0GhouZXNjYXBlbWVu"
    "dC52MS5TYXlSZXNwb25zZRI/CgRXYWl0EhouZXNjYXBlbWVudC52MS5XYWl0UmVxdWVzdBobLmVzY2Fw"
    "ZW1lbnQudjEuV2FpdFJlc3BvbnNlEkIKBVN0ZXBzEhsuZXNjYXBlbWVudC52MS5TdGVwc1JlcXVlc3Qa"
    "HC5lc2NhcGVtZW50LnYxLlN0ZXBzUmVzcG9uc2USQgoFQ2xvc2USGy5lc2NhcGVtZW50LnYxLkNsb3Nl"
    "UmVxdWVzdBocLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXNwb25zZTKuAQoMRGVjbGFyYXRpb25zElQKC1Nl"
    "dERlZmF1bHRzEiEuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3QaIi5lc2NhcGVtZW50LnYx"
    "LlNldERlZmF1bHRzUmVzcG9uc2USSAoHRGVjbGFyZRIdLmVzY2FwZW1lbnQudjEuRGVjbGFyZVJlcXVl"
    "c3QaHi5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXNwb25zZTLdAwoEUnVucxJICgdFbnF1ZXVlEh0uZXNj"
    "YXBlbWVudC52MS5FbnF1ZXVlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRW5xdWV1ZVJlc3BvbnNlEjwK"
    "A0dldBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2US"
    "PgoFQXdhaXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlJ1blJlc3Bv"
    "bnNlEj8KBExpc3QSGi5lc2NhcGVtZW50LnYxLkxpc3RSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5MaXN0"
    "UmVzcG9uc2USQgoGQ2FuY2VsEhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0Gh0uZXNjYXBlbWVudC52"
    "MS5DYW5jZWxSZXNwb25zZRJFCgZTaWduYWwSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5l"
    "c2NhcGVtZW50LnYxLlNpZ25hbFJlc3BvbnNlEkEKBExvZ3MSGi5lc2NhcGVtZW50LnYxLkxvZ3NSZXF1"
    "ZXN0GhsuZXNjYXBlbWVudC52MS5Mb2dzUmVzcG9uc2UwATLDAQoJU2NoZWR1bGVzEloKDUVkaXRTY2hl"
    "ZHVsZXMSIy5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNSZXF1ZXN0GiQuZXNjYXBlbWVudC52MS5F"
    "ZGl0U2NoZWR1bGVzUmVzcG9uc2USWgoNUmVhZFNjaGVkdWxlcxIjLmVzY2FwZW1lbnQudjEuUmVhZFNj"
    "aGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVsZXNSZXNwb25zZTJfCgpSdW5V"
    "cGRhdGVzElEKClJlc2NoZWR1bGUSIC5lc2NhcGVtZW50LnYxLlJlc2NoZWR1bGVSZXF1ZXN0GiEuZXNj"
    "YXBlbWVudC52MS5SZXNjaGVkdWxlUmVzcG9uc2UysgEKB1N0cmVhbXMSVAoLQXBwZW5kSXRlbXMSIS5l"
    "c2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRJRCgpSZWFkU3RyZWFtEiAuZXNjYXBlbWVudC52MS5SZWFkU3RyZWFtUmVxdWVzdBohLmVz"
    "Y2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlc3BvbnNlMpABCglSdW5Mb29rdXASPwoERmluZBIaLmVzY2Fw"
    "ZW1lbnQudjEuRmluZFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkZpbmRSZXNwb25zZRJCCgVXYXRjaBIb"
    "LmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5XYXRjaFJlc3BvbnNlMqsB"
    "Cg9Xb3JrZmxvd1VwZGF0ZXMSRQoGVXBkYXRlEhwuZXNjYXBlbWVudC52MS5TaWduYWxSZXF1ZXN0Gh0u"
    "ZXNjYXBlbWVudC52MS5VcGRhdGVSZXNwb25zZRJRCgpBd2FpdFJlcGx5EiAuZXNjYXBlbWVudC52MS5B"
    "d2FpdFJlcGx5UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJlc3BvbnNlMqEBCgVTaXRl"
    "cxJLCghPcGVuU2l0ZRIeLmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXF1ZXN0Gh8uZXNjYXBlbWVudC52"
    "MS5PcGVuU2l0ZVJlc3BvbnNlEksKCFN5bmNTaXRlEh4uZXNjYXBlbWVudC52MS5TeW5jU2l0ZVJlcXVl"
    "c3QaHy5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVzcG9uc2UyWAoJU2l0ZUNhbGxzEksKCEV4Y2hhbmdl"
    "Eh4uZXNjYXBlbWVudC52MS5FeGNoYW5nZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLkV4Y2hhbmdlUmVz"
    "cG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3NjaGVkdWxlci93b3JrZXIvcmVtb3RlL3Jl"
    "bW90ZXBiYgZwcm90bzM="
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
